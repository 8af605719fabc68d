// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "vcp/zk/hash_to_field.hpp"
#include "verifier.hpp"

// gnark's extension of Groth16, in which the prover commits to some of its wires, and the hash of
// each commitment becomes a further signal. docs/internals/groth16.md has the equations.

namespace vcp::zk {

inline constexpr std::size_t kMaxCommitments = 64;

/// The part of a key that belongs to one commitment.
struct CommitmentKey {
  /// The signals that are hashed with it, counted from 1. The hashes of earlier commitments follow
  /// the public signals.
  std::vector<std::uint64_t> committed;
  G2 g;
  G2 minus_sigma_g;
};

/// A key with any number of commitments. Its last IC points belong to their hashes.
struct ExtendedKey {
  VerifyingKey plain;
  std::vector<CommitmentKey> commitments = {};
  HashToField hash = HashToField::gnark_default;
};

/// The commitments of a proof, and the one point that proves knowledge of what they all commit to.
struct Commitments {
  std::vector<G1> points;
  G1 knowledge = G1::at_infinity();
};

struct ExtendedProof {
  Proof plain;
  Commitments commitments = {};
};

/// Works like prepare(), and also refuses commitment keys that would allow forged proofs. The
/// result counts the hashes among its public signals.
[[nodiscard]] Result<PreparedKey> prepare_with_commitments(const ExtendedKey& key);

/// The values that the verifier needs beside A, B and C.
struct HashedCommitments {
  std::vector<Fr> signals;  ///< the public signals, followed by the hash of each commitment
  Extension extension;

  [[nodiscard]] ExtendedClaim claim(const Proof& proof) const {
    return {.proof = &proof, .signals = signals, .extension = &extension};
  }
};

/// The keys must have been prepared. The proof must have exactly one commitment for each, all its
/// public signals, and only points on the curve.
[[nodiscard]] HashedCommitments hash_commitments(std::span<const CommitmentKey> keys,
                                                 HashToField hash, const Commitments& commitments,
                                                 std::span<const Fr> signals);

}  // namespace vcp::zk
