// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace vcp {

/// A SHA-256 digest (FIPS 180-4). Its text form is "sha256:" and 64 lower-case hex digits.
struct Digest {
  std::array<std::uint8_t, 32> bytes{};

  friend auto operator<=>(const Digest&, const Digest&) = default;

  [[nodiscard]] std::array<char, 71> text() const;
  [[nodiscard]] std::string to_string() const;
  [[nodiscard]] static std::optional<Digest> parse(std::string_view text);
  [[nodiscard]] std::string hex() const;

  /// Returns the 32 raw bytes, for use in keys and signatures.
  [[nodiscard]] std::string_view view() const {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
  }
};

[[nodiscard]] Digest sha256(std::string_view bytes);

/// Computes the SHA-256 of data that arrives in parts.
class Sha256 {
 public:
  Sha256();
  ~Sha256();
  Sha256(Sha256&&) noexcept;
  Sha256& operator=(Sha256&&) noexcept;

  void update(std::string_view bytes);

  /// Returns the digest of all data added so far. Do not use the object afterwards.
  [[nodiscard]] Digest finish();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

/// Compares two secrets in constant time.
[[nodiscard]] bool equal_constant_time(std::string_view a, std::string_view b);

}  // namespace vcp

template <>
struct std::hash<vcp::Digest> {
  std::size_t operator()(const vcp::Digest& digest) const noexcept {
    std::size_t value = 0;
    std::memcpy(&value, digest.bytes.data(), sizeof value);
    return value;
  }
};
