// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "symbolic/words.hpp"

namespace vcp::wasm2r1cs {

/// A constant plus multiples of a few words, modulo 2^width. It shows that `m - 13`, which a range
/// check compares, and `4 * m + 1020`, which is then used as an address, depend on the same word.
struct Affine {
  struct Part {
    std::uint32_t word;  ///< Word::unknown
    std::int64_t factor;

    friend bool operator==(const Part&, const Part&) = default;
  };
  using Parts = std::vector<Part>;  ///< sorted by word

  Parts parts = {};
  std::uint64_t constant = 0;  ///< modulo 2^64
  unsigned width = 32;

  [[nodiscard]] static Affine of(Word word);

  /// Adds a multiple of another form. Returns nothing if there would be too many parts, or a factor
  /// of more than 31 bits.
  [[nodiscard]] std::optional<Affine> plus(const Affine& other, std::int64_t factor) const;

  /// Returns the factor that turns `others` into `parts`, or 0 if there is none.
  [[nodiscard]] std::int64_t multiple_of(const Parts& others) const;
};

}  // namespace vcp::wasm2r1cs
