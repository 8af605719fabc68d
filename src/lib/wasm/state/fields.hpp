// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "vcp/base/hash.hpp"
#include "vcp/wasm/sections.hpp"

/// The fields of a state: numbers in LEB128, and byte strings that follow their length.
namespace vcp::wasm {

struct FieldWriter {
  std::string bytes;

  void number(std::uint64_t value) { append_unsigned(bytes, value); }
  void flag(bool value) { number(value ? 1 : 0); }
  void digest(const Digest& value) { bytes += value.view(); }
  void text(std::string_view value) {
    number(value.size());
    bytes += value;
  }
};

/// Reads untrusted fields. After the first fault, every number is 0 and every text is empty, so a
/// parser needs to ask only before it relies on a value. Reader would throw, which ends a browser's
/// core. Callers make an encoding canonical by writing it again and comparing.
class FieldReader {
 public:
  explicit FieldReader(std::string_view bytes) : rest_(bytes) {}

  [[nodiscard]] bool is_sound() const { return is_sound_; }
  [[nodiscard]] std::size_t remaining() const { return rest_.size(); }

  /// Notes a fault unless `holds` is true. Returns whether there has been no fault so far.
  bool require(bool holds) {
    is_sound_ = is_sound_ && holds;
    if (!is_sound_) rest_ = {};
    return is_sound_;
  }

  std::uint64_t number(std::uint64_t most = UINT64_MAX) {
    std::uint64_t value = 0;
    for (unsigned shift = 0; require(shift < 64 && !rest_.empty()); shift += 7) {
      const auto next = static_cast<std::uint8_t>(take(1)[0]);
      value |= std::uint64_t{next & 0x7fU} << shift;
      if (next < 0x80) return require(value <= most) ? value : 0;
    }
    return 0;
  }

  bool flag() { return number(1) == 1; }

  Digest digest() {
    Digest value;
    take(value.bytes.size()).copy(reinterpret_cast<char*>(value.bytes.data()), value.bytes.size());
    return value;
  }

  std::string_view text(std::size_t most = SIZE_MAX) {
    return take(static_cast<std::size_t>(number(most)));
  }

 private:
  std::string_view take(std::size_t size) {
    if (!require(size <= rest_.size())) return "";
    const std::string_view part = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return part;
  }

  std::string_view rest_;
  bool is_sound_ = true;
};

}  // namespace vcp::wasm
