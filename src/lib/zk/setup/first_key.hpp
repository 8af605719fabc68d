// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "arithmetic.hpp"
#include "vcp/zk/setup.hpp"

// The steps from a circuit to its key without contributions.

namespace vcp::zk {

/// A circuit with the extra rows for its public signals, and the size n of its domain.
struct Qap {
  R1cs circuit;
  std::size_t n;

  /// Returns how many of the points τⁿ⁺ⁱ − τⁱ the circuit hash covers in place of H.
  [[nodiscard]] std::size_t hashed_points() const;
  /// Returns the smallest `.ptau` power that has the points of the key.
  [[nodiscard]] std::uint32_t power_for_key() const;
  /// Returns the smallest `.ptau` power that also has the points of the circuit hash.
  [[nodiscard]] std::uint32_t power_for_hash() const;
};

/// Reads a `.r1cs`. Fails with `invalid` if it is damaged or too large for a key.
[[nodiscard]] Result<Qap> read_qap(std::string_view r1cs);

/// The points of a first key. Arrays are packed.
struct KeyPoints {
  G1 alpha;
  G1 beta;
  G2 beta2;
  Queries queries;
  std::string h;
  std::string vanishing;  ///< τⁿ⁺ⁱ − τⁱ, which only the circuit hash covers
};

/// Reads a `.ptau` of at least this power. Fails with `invalid` and names the size that is needed.
[[nodiscard]] Result<Ptau> read_powers_for(const Qap& qap, std::uint32_t power,
                                           std::string_view ptau);

/// Checks the powers of tau, and derives the points from them. Below Qap::power_for_hash, the last
/// point of `vanishing` is missing.
[[nodiscard]] Result<KeyPoints> derive_points(const Qap& qap, const Ptau& tau, unsigned threads,
                                              Random& random);

[[nodiscard]] NewKey make_first_key(const Qap& qap, const KeyPoints& points);

}  // namespace vcp::zk
