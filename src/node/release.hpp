// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string_view>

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
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc()) return std::nullopt;
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  }
  return text.empty() ? std::optional(release) : std::nullopt;
}

}  // namespace vcp::node
