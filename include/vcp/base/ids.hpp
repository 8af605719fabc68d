// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "vcp/base/random.hpp"
#include "vcp/base/time.hpp"

namespace vcp {

/// A version 7 UUID (RFC 9562, section 5.7), which sorts by creation time. `Tag` makes each kind of
/// id a distinct type. The text form is the usual 36 characters.
template <class Tag>
struct Uuid {
  std::array<std::uint8_t, 16> bytes{};

  friend bool operator==(const Uuid& a, const Uuid& b) {
    return a.half(0) == b.half(0) && a.half(1) == b.half(1);
  }
  friend std::strong_ordering operator<=>(const Uuid& a, const Uuid& b) {
    const std::uint64_t high = a.half(0);
    const std::uint64_t other = b.half(0);
    return high != other ? high <=> other : a.half(1) <=> b.half(1);
  }

  /// Returns eight bytes as a big-endian number. Half 0 increases with each id; half 1 is random.
  [[nodiscard]] std::uint64_t half(std::size_t which) const {
    std::uint64_t value = 0;
    std::memcpy(&value, bytes.data() + 8 * which, sizeof value);
    return std::endian::native == std::endian::little ? __builtin_bswap64(value) : value;
  }

  [[nodiscard]] std::array<char, 36> text() const;
  [[nodiscard]] std::string to_string() const;
  [[nodiscard]] static std::optional<Uuid> parse(std::string_view text);

  /// Returns the 16 raw bytes, which sort by creation time, for use in keys.
  [[nodiscard]] std::string_view view() const {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
  }
};

namespace detail {
[[nodiscard]] std::array<char, 36> uuid_text(const std::array<std::uint8_t, 16>& bytes);
[[nodiscard]] bool parse_uuid(std::string_view text, std::array<std::uint8_t, 16>& bytes);
}  // namespace detail

template <class Tag>
std::array<char, 36> Uuid<Tag>::text() const {
  return detail::uuid_text(bytes);
}

template <class Tag>
std::string Uuid<Tag>::to_string() const {
  const auto characters = text();
  return {characters.begin(), characters.end()};
}

template <class Tag>
std::optional<Uuid<Tag>> Uuid<Tag>::parse(std::string_view text) {
  Uuid id;
  if (!detail::parse_uuid(text, id.bytes)) return std::nullopt;
  return id;
}

using TaskId = Uuid<struct TaskTag>;
using TokenId = Uuid<struct TokenTag>;
using FlJobId = Uuid<struct FlJobTag>;

/// Creates strictly increasing UUIDs. A 12-bit counter orders the ids within one millisecond, and
/// overflows into the next millisecond (RFC 9562, section 6.2, method 1). Not thread-safe.
class UuidSource {
 public:
  explicit UuidSource(Random& random) : random_(random) {}

  template <class Id>
  [[nodiscard]] Id next(Time now) {
    Id id;
    make(now, id.bytes);
    return id;
  }

  /// Ensures that all future ids, of any kind, are greater than `made`.
  template <class Tag>
  void continue_after(const Uuid<Tag>& made) {
    constexpr std::uint64_t kCounter = 0xfff;
    last_ = std::max(last_, (made.half(0) >> 16 << 12) | (made.half(0) & kCounter));
  }

 private:
  void make(Time now, std::array<std::uint8_t, 16>& bytes);

  Random& random_;
  std::uint64_t last_ = 0;  // milliseconds << 12 | counter
};

/// A node's name, chosen by its owner.
struct NodeId {
  std::string value;

  friend auto operator<=>(const NodeId&, const NodeId&) = default;
};

/// The fencing token of a lease, drawn from a single counter on the server. Never reused.
enum class Epoch : std::uint64_t {};

}  // namespace vcp

/// Maps consecutive ids to neighbouring buckets, so that new ids fill a table in memory order. An
/// attacker cannot force collisions, because tables contain only ids that the server created.
template <class Tag>
struct std::hash<vcp::Uuid<Tag>> {
  std::size_t operator()(const vcp::Uuid<Tag>& id) const noexcept {
    constexpr std::uint64_t kGoldenRatio = 0x9e37'79b9'7f4a'7c15;  // 2^64 / golden ratio
    const std::uint64_t made = id.half(0);
    return (made >> 16) * kGoldenRatio + (made & 0xfff);
  }
};

template <>
struct std::hash<vcp::NodeId> {
  std::size_t operator()(const vcp::NodeId& id) const noexcept {
    return std::hash<std::string>{}(id.value);
  }
};
