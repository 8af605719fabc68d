// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "matrix.hpp"
#include "pacer.hpp"

namespace vcp::wasm::matrix {

/// The positions that a matrix occupies, counted in elements from the start of the memory. They
/// form equally spaced lines, which are its rows or its columns.
class Footprint {
 public:
  /// One of the two directions of a matrix. Both numbers must fit in 32 bits, and `count` must be
  /// positive.
  struct Axis {
    Index count = 1;
    Index stride = 0;
  };

  /// Creates the footprint of a matrix whose element (0, 0) is at `origin`.
  Footprint(Index origin, Axis rows, Axis columns);

  /// Returns true if all positions are between 0 and `size`, exclusive.
  [[nodiscard]] bool is_within(Index size) const { return first_ >= 0 && last_ < size; }

  /// Returns true if the elements of a line are distinct, and each line ends before the next
  /// begins. That holds for every slice of an array and its transpose.
  [[nodiscard]] bool has_separate_lines() const { return has_separate_lines_; }

  enum class Overlap : unsigned char { no, yes, stopped };

  /// Finds out exactly whether the two share a position. Both must be within a memory, and this one
  /// must have separate lines. Takes at most one step for each element of `other`.
  [[nodiscard]] Overlap overlap(const Footprint& other, Pacer& pacer) const;

 private:
  /// Returns true if any position is between `low` and `high`, inclusive.
  [[nodiscard]] bool touches(Index low, Index high) const;

  Index first_;
  Index last_;
  Axis inner_;  ///< within a line; the stride is positive
  Axis outer_;  ///< from line to line; the stride is positive
  bool has_separate_lines_ = true;
};

}  // namespace vcp::wasm::matrix
