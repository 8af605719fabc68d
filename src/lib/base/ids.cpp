// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/ids.hpp"

#include <algorithm>
#include <cstring>

#include "vcp/base/text/encoding.hpp"

namespace vcp {
namespace {

constexpr std::size_t kTextLength = 36;
constexpr int kCounterBits = 12;

/// Calls `visit` for each hyphen-separated group of digits, with the index of its first digit, its
/// offset in the text, and its length.
template <class Visit>
void for_each_group(Visit visit) {
  visit(0, 0, 8);
  visit(8, 9, 4);
  visit(12, 14, 4);
  visit(16, 19, 4);
  visit(20, 24, 12);
}

}  // namespace

namespace detail {

[[gnu::flatten]] std::array<char, kTextLength> uuid_text(
    const std::array<std::uint8_t, 16>& bytes) {
  std::array<char, 32> digits;
  write_hex(digits.data(), {reinterpret_cast<const char*>(bytes.data()), bytes.size()});
  std::array<char, kTextLength> text;
  text.fill('-');
  for_each_group([&](std::size_t digit, std::size_t place, std::size_t size) {
    std::memcpy(&text[place], &digits[digit], size);
  });
  return text;
}

[[gnu::flatten]] bool parse_uuid(std::string_view text, std::array<std::uint8_t, 16>& bytes) {
  if (text.size() != kTextLength) return false;
  std::array<char, 32> digits;
  bool has_hyphens = true;
  for_each_group([&](std::size_t digit, std::size_t place, std::size_t size) {
    has_hyphens = has_hyphens && (place == 0 || text[place - 1] == '-');
    std::memcpy(&digits[digit], &text[place], size);
  });
  return has_hyphens && read_hex({digits.data(), digits.size()}, bytes);
}

}  // namespace detail

void UuidSource::make(Time now, std::array<std::uint8_t, 16>& bytes) {
  const auto milliseconds = static_cast<std::uint64_t>(now.time_since_epoch().count());
  last_ = std::max(milliseconds << kCounterBits, last_ + 1);

  // unix_ts_ms (48 bits), ver (4), rand_a (12: the counter), var (2), rand_b (62)
  constexpr std::uint64_t kVersion = 7;
  constexpr std::uint64_t kVariant = 0b10;
  const std::uint64_t counter = last_ & ((1U << kCounterBits) - 1);
  const std::uint64_t high = (last_ >> kCounterBits << 16) | (kVersion << 12) | counter;
  const std::uint64_t low = (kVariant << 62) | (random_.next() >> 2);
  static_assert(std::endian::native == std::endian::little);
  bytes = std::bit_cast<std::array<std::uint8_t, 16>>(
      std::array{std::byteswap(high), std::byteswap(low)});
}

}  // namespace vcp
