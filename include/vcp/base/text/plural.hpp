// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace vcp {

/// Returns a count with the words that agree with it: "1 file is" or "2 files are".
[[nodiscard]] inline std::string counted(std::uint64_t count, std::string_view one,
                                         std::string_view several) {
  return std::to_string(count).append(" ").append(count == 1 ? one : several);
}

/// Returns a count with a regular noun: "1 file" or "2 files".
[[nodiscard]] inline std::string counted(std::uint64_t count, const std::string& noun) {
  return counted(count, noun, noun + "s");
}

}  // namespace vcp
