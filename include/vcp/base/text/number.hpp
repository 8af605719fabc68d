// SPDX-License-Identifier: Apache-2.0
// Reads numbers from text, independently of the locale. Spaces and a plus sign are not accepted.
// The optional last argument is the base of an integer, or a std::chars_format.
#pragma once

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <system_error>

namespace vcp {

/// Removes the number with which `text` begins, and returns it. If there is none, or it does not
/// fit the type, the text stays as it is.
template <class Number = std::uint64_t>
[[nodiscard]] std::optional<Number> take_number(std::string_view& text, auto... format) {
  Number number{};
  const auto [end, error] =
      std::from_chars(text.data(), text.data() + text.size(), number, format...);
  if (error != std::errc()) return std::nullopt;
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  return number;
}

/// Returns the number with which `text` begins, whatever follows it.
template <class Number = std::uint64_t>
[[nodiscard]] std::optional<Number> leading_number(std::string_view text, auto... format) {
  return take_number<Number>(text, format...);
}

/// Returns nothing unless all of `text` is a number that fits the type.
template <class Number = std::uint64_t>
[[nodiscard]] std::optional<Number> parse_number(std::string_view text, auto... format) {
  const std::optional<Number> number = take_number<Number>(text, format...);
  return text.empty() ? number : std::nullopt;
}

}  // namespace vcp
