// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <fmt/format.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "vcp/base/result.hpp"

namespace vcp::wasm {

inline constexpr std::uint64_t kPageBytes = 65'536;

/// Thrown while reading a binary and caught in `decode`, so that readers need not return errors.
struct Refusal {
  Error error;
};

[[noreturn]] inline void refuse(Code code, std::string message) {
  throw Refusal{Error{.code = code, .message = std::move(message)}};
}

/// Rejects an unsupported feature or shape.
[[noreturn]] inline void refuse(std::string message) { refuse(Code::invalid, std::move(message)); }

/// Reads the primitives of the WebAssembly binary format (Core 2.0, section 5.2), with bounds
/// checks. Offsets are relative to the start of the binary. The readers of
/// single values are always inlined, because calls to them would dominate the scan of a function.
class Reader {
 public:
  explicit Reader(std::string_view bytes, std::size_t offset = 0)
      : bytes_(bytes), offset_(offset) {}

  [[nodiscard]] bool at_end() const { return position_ == bytes_.size(); }
  [[nodiscard]] std::size_t offset() const { return offset_ + position_; }
  [[nodiscard]] std::size_t remaining() const { return bytes_.size() - position_; }

  [[gnu::always_inline]] std::uint8_t byte() {
    if (at_end()) unexpected_end();
    return static_cast<std::uint8_t>(bytes_[position_++]);
  }

  [[nodiscard]] std::uint8_t peek() const {
    if (at_end()) unexpected_end();
    return static_cast<std::uint8_t>(bytes_[position_]);
  }

  std::string_view take(std::size_t size) {
    if (size > remaining()) unexpected_end();
    const auto part = bytes_.substr(position_, size);
    position_ += size;
    return part;
  }

  /// Returns the bytes consumed since the reader was at offset `begin`.
  [[nodiscard]] std::string_view since(std::size_t begin) const {
    return bytes_.substr(begin - offset_, offset() - begin);
  }

  /// Consumes the next `size` bytes and returns a reader for them.
  Reader part(std::size_t size) {
    const std::size_t start = offset();
    return Reader(take(size), start);
  }

  [[gnu::always_inline]] std::uint32_t u32() {
    return static_cast<std::uint32_t>(unsigned_leb(32));
  }
  [[gnu::always_inline]] std::uint64_t u64() { return unsigned_leb(64); }
  std::int64_t s33() { return signed_leb(33); }
  [[gnu::always_inline]] std::int32_t s32() { return static_cast<std::int32_t>(signed_leb(32)); }
  [[gnu::always_inline]] std::int64_t s64() { return signed_leb(64); }

  /// Reads a little-endian integer of at most 8 bytes.
  std::uint64_t fixed(std::size_t size) {
    std::uint64_t value = 0;
    const std::string_view part = take(size);
    for (std::size_t i = 0; i < size; ++i) {
      value |= std::uint64_t{static_cast<std::uint8_t>(part[i])} << (8 * i);
    }
    return value;
  }

  /// Reads the length of a vector whose elements occupy at least `element_bytes` each.
  std::uint32_t count(std::string_view what, std::size_t limit, std::size_t element_bytes = 1) {
    const std::uint32_t count = u32();
    if (count > limit) refuse(fmt::format("{} {}; at most {} are allowed", count, what, limit));
    if (count > remaining() / element_bytes) unexpected_end();
    return count;
  }

  [[noreturn, gnu::cold]] void malformed(std::string_view what) const {
    refuse(Code::malformed, fmt::format("not a WebAssembly module: {} at byte {}", what, offset()));
  }

 private:
  [[noreturn]] void unexpected_end() const { malformed("unexpected end"); }

  [[gnu::always_inline]] std::uint64_t unsigned_leb(int bits) {
    std::uint64_t value = 0;
    for (int shift = 0;; shift += 7) {
      const std::uint8_t next = byte();
      if (shift + 7 > bits && (next >> (bits - shift)) != 0) malformed("an oversized integer");
      value |= std::uint64_t{next & 0x7fU} << shift;
      if ((next & 0x80U) == 0) return value;
    }
  }

  [[gnu::always_inline]] std::int64_t signed_leb(int bits) {
    std::uint64_t value = 0;
    for (int shift = 0;; shift += 7) {
      const std::uint8_t next = byte();
      const bool last = shift + 7 >= bits;
      if (last && !sign_extends(next, bits - shift)) malformed("an oversized integer");
      value |= std::uint64_t{next & 0x7fU} << shift;
      if ((next & 0x80U) != 0) continue;
      const int used = shift + 7;
      if (used < 64 && (next & 0x40U) != 0) value |= ~std::uint64_t{0} << used;
      return static_cast<std::int64_t>(value);
    }
  }

  /// Returns true if the bits of `last` above the low `used` bits all equal the sign bit.
  static bool sign_extends(std::uint8_t last, int used) {
    if ((last & 0x80U) != 0) return false;
    const unsigned rest = (last & 0x7fU) >> (used - 1);
    return rest == 0 || rest == (0x7fU >> (used - 1));
  }

  std::string_view bytes_;
  std::size_t offset_ = 0;
  std::size_t position_ = 0;
};

}  // namespace vcp::wasm
