// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "vcp/base/text/number.hpp"

namespace vcp::node {

/// The major, minor and patch numbers of a release, which compare in that order.
using Release = std::array<std::uint32_t, 3>;

/// Parses a version such as "0.2.0". Returns nothing for any other form.
[[nodiscard]] inline std::optional<Release> parse_release(std::string_view text) {
  Release release{};
  for (std::uint32_t& number : release) {
    if (&number != release.data()) {
      if (!text.starts_with('.')) return std::nullopt;
      text.remove_prefix(1);
    }
    const auto taken = take_number<std::uint32_t>(text);
    if (!taken) return std::nullopt;
    number = *taken;
  }
  return text.empty() ? std::optional(release) : std::nullopt;
}

}  // namespace vcp::node
