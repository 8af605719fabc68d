// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <vector>

namespace vcp::wasm2r1cs {

/// A signed integer. All values in a circuit stay far below the field order r, so an equation that
/// holds modulo r also holds over the integers.
__extension__ using Integer = __int128;

[[nodiscard]] constexpr Integer power(unsigned exponent) { return Integer{1} << exponent; }

/// Returns the number of bits needed to represent a non-negative number.
[[nodiscard]] unsigned bit_length(Integer value);

/// The index of a value in a network or in the witness.
using Wire = std::uint32_t;

/// The wire whose value is always one. Constants are multiples of it.
constexpr Wire kOne = 0;

/// A wire whose value is zero or one, or the negation of such a wire. Constant bits use kOne.
class Bit {
 public:
  constexpr explicit Bit(bool value) : code_(value ? 0 : 1) {}
  [[nodiscard]] static constexpr Bit of(Wire wire) { return Bit(wire << 1U, 0); }

  [[nodiscard]] constexpr Wire wire() const { return code_ >> 1U; }
  [[nodiscard]] constexpr bool negated() const { return (code_ & 1U) != 0; }
  [[nodiscard]] constexpr bool known() const { return wire() == kOne; }
  /// Returns the value of a constant bit. Requires known().
  [[nodiscard]] constexpr bool value() const { return !negated(); }

  constexpr Bit operator!() const { return Bit(code_ ^ 1U, 0); }
  friend constexpr auto operator<=>(const Bit&, const Bit&) = default;

 private:
  constexpr Bit(std::uint32_t code, int /*raw*/) : code_(code) {}

  std::uint32_t code_;
};

using Bits = std::vector<Bit>;  ///< the bits of a number, least significant first

struct Term {
  Wire wire;
  Integer coefficient;

  friend bool operator==(const Term&, const Term&) = default;
};

/// A linear combination of wires, with bounds on its value that hold in every witness.
class Linear {
 public:
  Linear() = default;
  explicit(false) Linear(Integer constant);  // NOLINT: a constant is a linear combination
  explicit(false) Linear(Bit bit);           // NOLINT: a bit is a linear combination
  Linear(Wire wire, Integer low, Integer high);
  /// Creates the number represented by `bits`, times 2^shift.
  explicit Linear(const Bits& bits, unsigned shift = 0);
  /// Creates a sum from unsorted terms with distinct wires. The bounds of the sum are meaningless.
  [[nodiscard]] static Linear of_terms(std::vector<Term> terms);

  [[nodiscard]] const std::vector<Term>& terms() const { return terms_; }  ///< sorted by wire
  [[nodiscard]] Integer low() const { return low_; }
  [[nodiscard]] Integer high() const { return high_; }

  /// Returns whether the value is the same in every witness, in which case it equals `low()`.
  [[nodiscard]] bool known() const { return low_ == high_; }
  [[nodiscard]] Integer constant() const;  ///< the coefficient of kOne

  /// Returns the number of non-constant terms.
  [[nodiscard]] std::size_t unknowns() const { return terms_.size() - (constant() == 0 ? 0 : 1); }

  /// Returns the sum without the terms whose coefficients are multiples of 2^width.
  [[nodiscard]] Linear modulo(unsigned width) const;

  /// Returns the same sum with tighter bounds, for callers that know more than the terms imply.
  [[nodiscard]] Linear within(Integer low, Integer high) const;

  /// Divides by 2^shift. Every coefficient must be a multiple of 2^shift.
  [[nodiscard]] Linear shifted_down(unsigned shift) const;

  friend Linear operator+(const Linear& a, const Linear& b);
  friend Linear operator-(const Linear& a, const Linear& b);
  friend Linear operator*(const Linear& a, Integer factor);

 private:
  friend Linear add_multiple(const Linear& a, const Linear& b, Integer factor);

  std::vector<Term> terms_;
  Integer low_ = 0;
  Integer high_ = 0;
};

}  // namespace vcp::wasm2r1cs
