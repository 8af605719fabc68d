// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "vcp/base/text/ascii.hpp"

// Locale-independent ASCII functions for parsing HTTP.
namespace vcp::http {

/// A set of characters: all letters and digits, plus those passed to the constructor.
class CharSet {
 public:
  explicit constexpr CharSet(std::string_view others) {
    for (char c = 0; c < '\x7f'; ++c) {
      has_[static_cast<std::size_t>(c)] = is_digit(c) || is_alpha(c) || others.contains(c);
    }
  }

  /// Returns the longest prefix of `text` that consists of characters in the set.
  [[nodiscard]] constexpr std::string_view prefix_of(std::string_view text) const {
    const auto has = [this](char c) { return has_[static_cast<std::uint8_t>(c)]; };
    return {text.begin(), std::find_if_not(text.begin(), text.end(), has)};
  }

  [[nodiscard]] constexpr bool has_all(std::string_view text) const {
    return prefix_of(text).size() == text.size();
  }

 private:
  std::array<bool, 256> has_{};
};

/// Returns true for printable characters other than the space.
[[nodiscard]] constexpr bool is_visible(char c) { return c > ' ' && c < '\x7f'; }

/// Returns the value of a hexadecimal digit, or -1 for any other character.
[[nodiscard]] constexpr int hex_value(char c) {
  if (is_digit(c)) return c - '0';
  const char lower = to_lower(c);
  return lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : -1;
}

/// Compares two strings for equality, ignoring case.
[[nodiscard]] constexpr bool iequals(std::string_view a, std::string_view b) {
  const auto same = [](char x, char y) { return to_lower(x) == to_lower(y); };
  if (a.size() != b.size()) return false;
  if (!a.empty() && (a.front() | 0x20) != (b.front() | 0x20)) return false;  // the common case
  return a == b || std::equal(a.begin(), a.end(), b.begin(), same);
}

/// Calls `visit` with each element of a comma-separated list, trimmed, until it returns false.
template <class Visit>
constexpr void for_each_in_list(std::string_view list, Visit visit) {
  while (!list.empty()) {
    const std::size_t comma = std::min(list.find(','), list.size());
    const std::string_view element = trim(list.substr(0, comma));
    if (!element.empty() && !visit(element)) return;
    list.remove_prefix(std::min(comma + 1, list.size()));
  }
}

}  // namespace vcp::http
