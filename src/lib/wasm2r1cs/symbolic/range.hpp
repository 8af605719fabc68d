// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>

#include "r1cs/linear.hpp"
#include "words.hpp"

namespace vcp::wasm2r1cs {

/// A strided interval that may wrap around: the values `low`, `low + stride`, … `high`, each modulo
/// 2^width. It is never empty. Every operation returns a range that contains all possible results,
/// and possibly other values.
class Range {
 public:
  /// Requires low <= high. A `high` between two strides is rounded down.
  Range(Integer low, Integer high, Integer stride, unsigned width);
  [[nodiscard]] static Range all(unsigned width) { return {0, power(width) - 1, 1, width}; }
  [[nodiscard]] static Range only(Integer value, unsigned width) {
    return {value, value, 0, width};
  }
  [[nodiscard]] static Range all_but(Integer value, unsigned width) {
    return {value + 1, value - 1 + power(width), 1, width};
  }

  [[nodiscard]] Integer low() const { return low_; }  ///< from 0 to 2^width - 1
  [[nodiscard]] Integer span() const { return span_; }
  [[nodiscard]] Integer stride() const { return stride_; }  ///< 0 for a single value
  [[nodiscard]] unsigned width() const { return width_; }
  [[nodiscard]] bool is_single() const { return span_ == 0; }

  /// The least and the greatest value.
  struct Ends {
    Integer low;
    Integer high;
  };
  [[nodiscard]] Ends ends(bool is_signed = false) const;

  /// Returns the values in both ranges, or nothing if there are none.
  [[nodiscard]] std::optional<Range> intersect(const Range& other) const;
  [[nodiscard]] Range unite(const Range& other) const;

  [[nodiscard]] Range plus(const Range& other) const;
  /// Requires a factor from -2^32 to 2^32.
  [[nodiscard]] Range times(Integer factor) const;
  /// Sign-extends or zero-extends the lowest `from` bits to `width` bits.
  [[nodiscard]] Range extend(unsigned from, bool is_signed, unsigned width) const;

  friend bool operator==(const Range&, const Range&) = default;

 private:
  Integer low_;
  Integer span_;
  Integer stride_;
  unsigned width_;
};

/// Returns the range of an instruction's result, ignoring operands that make it trap.
[[nodiscard]] Range result_range(Operation operation, const Range& a, const Range& b);

/// Returns the range of an instruction's first operand, given that the second operand is `constant`
/// and that the result is in `result`.
[[nodiscard]] Range operand_range(Operation operation, const Range& result, Word constant);

/// An ordering comparison, normalised to `less + gap <= more`.
struct Order {
  bool is_signed;
  bool is_swapped;  ///< true if `less` is the second operand
  Integer gap;      ///< the minimum difference: 1 for <, 0 for <=

  /// Requires an operation from lt_s to ge_u.
  [[nodiscard]] static Order of(Operation operation);
  [[nodiscard]] Order negated() const { return {is_signed, !is_swapped, 1 - gap}; }
};

}  // namespace vcp::wasm2r1cs
