// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "vcp/zk/field.hpp"

namespace vcp::zk {

/// The Poseidon hash for circuits (eprint 2019/458) over BN254's scalar field,
/// compatible with circomlib. Each object hashes a fixed number of inputs.
class Poseidon {
 public:
  static constexpr std::size_t kMaxInputs = 16;
  static constexpr std::size_t kFullRounds = 8;  ///< half before the partial rounds, half after

  explicit Poseidon(std::size_t inputs);

  [[nodiscard]] Fr hash(std::span<const Fr> inputs) const;

  /// Returns the size of the state, which is one more than the number of inputs.
  [[nodiscard]] std::size_t width() const { return width_; }
  [[nodiscard]] std::size_t rounds() const { return constants_.size() / width_; }
  /// Returns true if the round applies the S-box to the whole state, not just its first element.
  [[nodiscard]] bool is_full(std::size_t round) const {
    return round < kFullRounds / 2 || round >= rounds() - kFullRounds / 2;
  }
  /// Returns the round constants, round by round.
  [[nodiscard]] const std::vector<Fr>& constants() const { return constants_; }
  /// Returns the MDS matrix in row-major order.
  [[nodiscard]] const std::vector<Fr>& matrix() const { return matrix_; }

 private:
  std::size_t width_;
  std::vector<Fr> constants_;
  std::vector<Fr> matrix_;
};

}  // namespace vcp::zk
