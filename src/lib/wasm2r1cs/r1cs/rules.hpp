// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

namespace vcp::wasm2r1cs {

/// An instruction for the witness generator, which runs the rules in order. A rule is encoded as
/// one byte followed by its operands:
/// - Bit counts and truth tables are single bytes. Other numbers are unsigned LEB128.
/// - A wire is its distance back from the next value to be computed, or 0 for the constant one.
/// - A sum is its number of terms, then a wire and a byte for each term. The byte is the exponent
///   of the term's power-of-two coefficient, plus 0x80 if the term is subtracted.
enum class Rule : std::uint8_t {
  end,      ///< no operands: ends the rules
  product,  ///< sums a, b, c: appends a·b + c
  gate,    ///< a truth table, three wires: appends the table's bit at the index that the wires form
  split,   ///< a count, a sum: appends that many bits of the sum, least significant first
  zero,    ///< a sum: appends 1 if it is zero and 0 otherwise, then its inverse modulo r
  divide,  ///< three counts, sums a, b: appends the bits of a / b, of a % b and of b - 1 - a % b
  assign,  ///< the witness index of an output, a sum: sets the output to the sum
  check,   ///< the offset of a message, sums a, b: fails with that message unless a·b is zero
};

}  // namespace vcp::wasm2r1cs
