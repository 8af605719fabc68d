// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

// Verification is not constant time, because its inputs are public.

namespace vcp::zk {

/// The prime p of BN254's base field, to which coordinates of points belong.
struct BasePrime;
/// The prime r, the order of the groups. Scalars and public signals belong to its field.
struct ScalarPrime;

/// A number modulo one of BN254's two primes, stored in Montgomery form, x·2^256,
/// in little-endian limbs. Always reduced, so equal numbers have equal limbs.
template <class Prime>
class Residue {
 public:
  using Limbs = std::array<std::uint64_t, 4>;

  constexpr Residue() = default;
  explicit Residue(std::uint64_t value);

  /// Reads 32 big-endian (or little-endian) bytes. Returns nullopt unless they are below the prime.
  [[nodiscard]] static std::optional<Residue> from_be(std::string_view bytes);
  [[nodiscard]] static std::optional<Residue> from_le(std::string_view bytes);

  /// Accepts only what to_decimal() writes: no sign, no leading zeros, below the prime.
  [[nodiscard]] static std::optional<Residue> from_decimal(std::string_view text);

  /// Reduces any number below 2^256, such as a hash.
  [[nodiscard]] static Residue reduce(const Limbs& value);

  /// Wraps limbs in Montgomery form. Returns nullopt unless they are below the prime.
  [[nodiscard]] static std::optional<Residue> from_montgomery(const Limbs& limbs);

  [[nodiscard]] std::string to_be() const;
  [[nodiscard]] std::string to_le() const;
  [[nodiscard]] std::string to_decimal() const;

  /// Returns the limbs in plain form and in Montgomery form, respectively.
  [[nodiscard]] Limbs value() const;
  [[nodiscard]] constexpr const Limbs& montgomery() const { return limbs_; }

  [[nodiscard]] constexpr bool is_zero() const { return limbs_ == Limbs{}; }
  /// Returns 1/x, or zero if x is zero.
  [[nodiscard]] Residue inverse() const;

  friend bool operator==(const Residue&, const Residue&) = default;

 private:
  explicit constexpr Residue(const Limbs& limbs) : limbs_(limbs) {}

  Limbs limbs_{};
};

using Fp = Residue<BasePrime>;
using Fr = Residue<ScalarPrime>;

/// Arithmetic for occasional use; the module has faster forms internally.
template <class Prime>
[[nodiscard]] Residue<Prime> operator+(const Residue<Prime>& a, const Residue<Prime>& b);
template <class Prime>
[[nodiscard]] Residue<Prime> operator-(const Residue<Prime>& a, const Residue<Prime>& b);
template <class Prime>
[[nodiscard]] Residue<Prime> operator*(const Residue<Prime>& a, const Residue<Prime>& b);
template <class Prime>
[[nodiscard]] Residue<Prime> operator-(const Residue<Prime>& a);

extern template class Residue<BasePrime>;
extern template class Residue<ScalarPrime>;

/// c0 + c1·i with i² = −1. Coordinates in G2 are of this type.
struct Fp2 {
  Fp c0;
  Fp c1;

  friend bool operator==(const Fp2&, const Fp2&) = default;
};

/// Returns one of the two square roots, or nullopt if there is none.
[[nodiscard]] std::optional<Fp> sqrt(const Fp& a);
[[nodiscard]] std::optional<Fp2> sqrt(const Fp2& a);

/// Returns true if y is larger than −y as an integer, which is how compressed points distinguish
/// the two. In Fp2, compares c1, or c0 if c1 is zero.
[[nodiscard]] bool is_larger_root(const Fp& y);
[[nodiscard]] bool is_larger_root(const Fp2& y);

}  // namespace vcp::zk
