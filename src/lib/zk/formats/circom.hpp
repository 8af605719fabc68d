// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "elements.hpp"
#include "vcp/base/result.hpp"
#include "vcp/zk/curve.hpp"
#include "vcp/zk/field.hpp"
#include "vcp/zk/groth16.hpp"

// The binary files of circom and snarkjs. Each reader uses time and memory proportional to the size
// of its input. It fails with `invalid` and the reason on anything that these tools would not
// write: a different prime, an index out of range, an unreduced number, or a count that does not
// match the data.

namespace vcp::zk {

/// A coefficient of one wire in a linear combination.
struct Term {
  std::uint32_t wire;
  Fr coefficient;
};

/// A matrix in which each row is a linear combination of wires.
class SparseMatrix {
 public:
  [[nodiscard]] std::size_t rows() const { return ends_.size(); }
  [[nodiscard]] std::span<const Term> row(std::size_t index) const {
    const std::size_t begin = index == 0 ? 0 : ends_[index - 1];
    return std::span(terms_).subspan(begin, ends_[index] - begin);
  }

  void add(Term term) { terms_.push_back(term); }
  void end_row() { ends_.push_back(terms_.size()); }

 private:
  std::vector<Term> terms_;
  std::vector<std::size_t> ends_;
};

/// A circuit: (A·w)(B·w) = C·w for each row. Wire 0 is the constant one, followed by the outputs,
/// the public inputs and those private inputs that were not optimised away.
struct R1cs {
  std::uint32_t wires;
  std::uint32_t public_outputs;
  std::uint32_t public_inputs;
  std::uint32_t private_inputs;
  SparseMatrix a;
  SparseMatrix b;
  SparseMatrix c;
};

/// Reads a circom `.r1cs`, version 1.
[[nodiscard]] Result<R1cs> read_r1cs(std::string_view file);

/// Reads a snarkjs `.wtns`, version 2, and returns the value of each wire. Wire 0 must be one.
[[nodiscard]] Result<std::vector<Fr>> read_wtns(std::string_view file);

/// Validates a `.wtns` like `read_wtns`, and returns a view of its values, each of which is 32
/// little-endian bytes.
[[nodiscard]] Result<std::string_view> view_wtns(std::string_view file);

/// An entry of A or B.
struct Coefficient {
  std::uint32_t matrix;  ///< 0 is A, 1 is B
  std::uint32_t constraint;
  std::uint32_t wire;
  /// value·R² modulo r, with R = 2^256, so that its Montgomery product with a plain number is in
  /// Montgomery form.
  Fr::Limbs value;
};

/// A Groth16 proving key: its header fields, and views of its arrays in the file.
struct Zkey {
  static constexpr std::size_t kCoefficientBytes = 3 * 4 + 32;

  VerifyingKey verifying;
  G1 beta;
  G1 delta;
  std::uint32_t wires;
  std::uint32_t public_signals;
  std::uint32_t domain_size;      ///< a power of two, at most 2^27
  std::string_view coefficients;  ///< a u32 count, then the entries; see coefficient()
  // Arrays of packed points.
  std::string_view a;   ///< one G1 point per wire
  std::string_view b1;  ///< one G1 point per wire
  std::string_view b2;  ///< one G2 point per wire
  std::string_view c;   ///< one G1 point per private wire
  std::string_view h;   ///< one G1 point per element of the domain

  [[nodiscard]] std::size_t coefficient_count() const {
    return (coefficients.size() - 4) / kCoefficientBytes;
  }
  [[nodiscard]] Coefficient coefficient(std::size_t index) const {
    const char* from = coefficients.data() + 4 + index * kCoefficientBytes;
    Coefficient entry;
    std::memcpy(&entry.matrix, from, 4);
    std::memcpy(&entry.constraint, from + 4, 4);
    std::memcpy(&entry.wire, from + 8, 4);
    std::memcpy(&entry.value, from + 12, sizeof entry.value);
    return entry;
  }
};

/// Reads a snarkjs Groth16 `.zkey`, version 1. Checks only the header and the sizes;
/// `check_coefficients` and KeyProver::check validate the arrays.
[[nodiscard]] Result<Zkey> read_zkey(std::string_view file);

/// Fails with `invalid` if an entry's matrix, constraint or wire is out of range, or if its value
/// is not reduced.
[[nodiscard]] Result<> check_coefficients(const Zkey& key);

}  // namespace vcp::zk
