// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "circom.hpp"
#include "vcp/zk/setup.hpp"

// The files of a setup: snarkjs' powers of tau, and the contributions recorded in a `.zkey`. These
// readers give the same guarantees as `read_r1cs` and `read_zkey`.

namespace vcp::zk {

/// The generators multiplied by powers of a secret τ, and by α and β, prepared for circuits with
/// domains of up to N = 2^power points. The arrays hold packed points.
struct Ptau {
  static constexpr std::uint32_t kMaxPower = 28;

  std::uint32_t power;
  std::string_view powers;  ///< τⁱ in G1 for each i < 2N − 1
  G2 tau;
  G1 alpha;
  G1 beta;
  G2 beta2;
  // The values at τ of the Lagrange polynomials over the n-th roots of unity, concatenated for
  // n = 1, 2, 4 …. See over().
  std::string_view lagrange;        ///< in G1, up to n = 2N
  std::string_view lagrange2;       ///< in G2, up to n = N
  std::string_view alpha_lagrange;  ///< times α, in G1, up to n = N
  std::string_view beta_lagrange;   ///< times β, in G1, up to n = N

  /// Returns the part of one of the Lagrange arrays that belongs to the domain of size n.
  static std::string_view over(std::size_t n, std::string_view arrays, std::size_t point_bytes) {
    return arrays.substr((n - 1) * point_bytes, n * point_bytes);
  }
};

/// Reads a snarkjs `.ptau`, version 1, prepared for phase 2. Checks only the header, the sizes and
/// the encoding of the individual points. `SetupArithmetic::check` validates the arrays.
[[nodiscard]] Result<Ptau> read_ptau(std::string_view file);

/// One contribution to δ, with a proof that the contributor knows the factor x.
struct Contribution {
  G1 delta;  ///< δ after this contribution
  G1 s;      ///< a random point
  G1 sx;     ///< x·s
  G2 spx;    ///< x times the point derived from the transcript
  std::string transcript;
  std::string name;
  std::optional<Beacon> beacon;
};

/// Section 10 of a `.zkey`.
struct Contributions {
  std::string circuit;  ///< hash of the key before any contribution
  std::vector<Contribution> list;
  std::string_view records;  ///< the same list, as encoded in the file
};
[[nodiscard]] Result<Contributions> read_contributions(std::string_view zkey);

inline constexpr std::size_t kMaxContributorNameBytes = 64;

/// Encodes a contribution for section 10. `name` may be empty, and has at most 64 bytes.
[[nodiscard]] std::string to_record(const Contribution& contribution, std::string_view name);

/// Builds a `.zkey` with its sections in the given order. `last` is the contents of section 10.
[[nodiscard]] std::string to_zkey(const Zkey& key, std::string_view last,
                                  const std::array<std::uint32_t, 10>& order);

}  // namespace vcp::zk
