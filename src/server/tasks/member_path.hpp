// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>

#include "vcp/base/text/number.hpp"

namespace vcp::server {

/// A path among the files of a set, which has a folder for each task.
struct MemberPath {
  std::uint32_t index = 0;
  std::string_view path = {};  ///< below that task's /out; empty for all of its files
};

/// Splits `INDEX` or `INDEX/PATH`. Returns nullopt for any other text.
[[nodiscard]] inline std::optional<MemberPath> split_member_path(std::string_view text) {
  const std::size_t slash = std::min(text.find('/'), text.size());
  const auto index = parse_number<std::uint32_t>(text.substr(0, slash));
  if (!index) return std::nullopt;
  return MemberPath{.index = *index, .path = text.substr(std::min(slash + 1, text.size()))};
}

}  // namespace vcp::server
