// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace vcp::json {

/// An integer between -(2^64 - 1) and 2^64 - 1.
struct Integer {
  bool negative = false;
  std::uint64_t magnitude = 0;
};

/// Returns the value of a valid JSON number if an Integer can represent it exactly. Runs in time
/// linear in the length of the text, regardless of the exponent.
[[nodiscard]] std::optional<Integer> to_integer(std::string_view number);

/// Returns the double nearest to a valid JSON number, or nullopt on overflow.
[[nodiscard]] std::optional<double> to_double(std::string_view number);

}  // namespace vcp::json
