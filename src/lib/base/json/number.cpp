// SPDX-License-Identifier: Apache-2.0
#include "number.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>

namespace vcp::json {
namespace {

/// The digits of a number, and the position of its decimal point after applying the exponent.
struct Decimal {
  bool negative = false;
  std::string_view whole;
  std::string_view fraction;
  std::int64_t point = 0;  ///< number of digits before the point; may lie outside [0, size()]

  [[nodiscard]] std::int64_t size() const {
    return static_cast<std::int64_t>(whole.size() + fraction.size());
  }
  [[nodiscard]] unsigned digit(std::int64_t index) const {
    const auto i = static_cast<std::size_t>(index);
    return static_cast<unsigned>((i < whole.size() ? whole[i] : fraction[i - whole.size()]) - '0');
  }
};

/// A cap on exponents. It exceeds the length of any text, so larger ones give the same result.
constexpr std::int64_t kHugeExponent = 1'000'000'000'000;

std::int64_t read_exponent(std::string_view text) {
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  std::int64_t value = 0;
  for (const char c : text) value = std::min(value * 10 + (c - '0'), kHugeExponent);
  return negative ? -value : value;
}

Decimal split_decimal(std::string_view number) {
  Decimal decimal;
  decimal.negative = number.starts_with('-');
  if (decimal.negative) number.remove_prefix(1);
  std::int64_t exponent = 0;
  if (const std::size_t e = number.find_first_of("eE"); e != std::string_view::npos) {
    exponent = read_exponent(number.substr(e + 1));
    number = number.substr(0, e);
  }
  const std::size_t dot = number.find('.');
  decimal.whole = number.substr(0, dot);
  if (dot != std::string_view::npos) decimal.fraction = number.substr(dot + 1);
  decimal.point = static_cast<std::int64_t>(decimal.whole.size()) + exponent;
  return decimal;
}

/// Appends a digit to `value`. Returns false on overflow.
bool append_digit(std::uint64_t& value, unsigned digit) {
  return !__builtin_mul_overflow(value, std::uint64_t{10}, &value) &&
         !__builtin_add_overflow(value, std::uint64_t{digit}, &value);
}

/// Returns whether the number's magnitude is less than 1.
bool is_fraction(const Decimal& decimal) {
  std::int64_t first = 0;  // index of the first significant digit
  while (first < decimal.size() && decimal.digit(first) == 0) ++first;
  return first == decimal.size() || first >= decimal.point;
}

[[gnu::noinline]] std::optional<Integer> decimal_to_integer(std::string_view number) {
  const Decimal decimal = split_decimal(number);
  Integer integer{.negative = decimal.negative};
  for (std::int64_t i = 0; i < decimal.size(); ++i) {
    const unsigned digit = decimal.digit(i);
    if (i >= decimal.point) {
      if (digit != 0) return std::nullopt;
    } else if (!append_digit(integer.magnitude, digit)) {
      return std::nullopt;
    }
  }
  if (integer.magnitude == 0) return Integer{};
  // This loop overflows, and therefore ends, after at most 20 zeros.
  for (std::int64_t i = decimal.size(); i < decimal.point; ++i) {
    if (!append_digit(integer.magnitude, 0)) return std::nullopt;
  }
  return integer;
}

}  // namespace

std::optional<Integer> to_integer(std::string_view number) {
  Integer plain;  // fast path: nearly all numbers consist only of digits
  for (const char c : number) {
    const auto digit = static_cast<unsigned>(c - '0');
    if (digit > 9 || !append_digit(plain.magnitude, digit)) return decimal_to_integer(number);
  }
  return plain;
}

std::optional<double> to_double(std::string_view number) {
  double value = 0;
  const auto [end, error] = std::from_chars(number.data(), number.data() + number.size(), value);
  if (error == std::errc::result_out_of_range) {
    if (!is_fraction(split_decimal(number))) return std::nullopt;
    return number.starts_with('-') ? -0.0 : 0.0;
  }
  if (!std::isfinite(value)) return std::nullopt;
  return value;
}

}  // namespace vcp::json
