// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"

// Creates a circuit's Groth16 keys in the file formats of circom and snarkjs. An initial `.zkey` is
// derived from powers of tau, and then receives contributions; one honest contribution makes it
// safe. docs/internals/groth16.md explains what is checked and what is assumed.

namespace vcp::zk {

/// The header of a `.r1cs`. Wire 0 is the constant one,
/// followed by outputs, public inputs and private inputs.
struct CircuitSize {
  std::uint32_t wires = 0;
  std::uint32_t public_outputs = 0;
  std::uint32_t public_inputs = 0;
  std::uint32_t private_inputs = 0;
  std::uint32_t constraints = 0;
};

/// Returns a `.r1cs` file. Each constraint in `constraints` is three linear combinations, each
/// encoded as a u32 term count and then, per term, a u32 wire and a 32-byte little-endian
/// coefficient.
[[nodiscard]] std::string to_r1cs(const CircuitSize& size, std::string_view constraints);

/// A proving key that may still need contributions.
struct NewKey {
  std::string zkey;  ///< the file's contents
  /// The BLAKE2b-512 hash of the initial key or of one contribution, for participants to compare.
  std::string hash;
};

/// Creates a key without contributions, byte for byte like `snarkjs groth16 setup`. Such a key
/// allows forged proofs, so Prover::open rejects it until it has a contribution.
///
/// `r1cs` and `ptau` are file contents; the `.ptau` must be prepared for phase 2. Fails with
/// `invalid` if either is damaged, if the points do not share one τ, or if the circuit is too large
/// for them, and with `unavailable` if memory runs out. Needs a few times the key's size in memory.
[[nodiscard]] Result<NewKey> set_up(std::string_view r1cs, std::string_view ptau, unsigned threads,
                                    Random& random);

/// Creates a finished key from public numbers, without powers of tau. Anyone can forge its proofs,
/// also after further contributions; see is_development(). Equal circuits give equal keys.
[[nodiscard]] Result<NewKey> set_up_for_development(std::string_view r1cs, unsigned threads);

/// Multiplies the δ of a `.zkey` by a secret random number, which is then wiped. The result can be
/// checked with `snarkjs zkey verify`. `random` must be unpredictable (SystemRandom). `name`
/// identifies the contributor; it has up to 64 bytes and may be empty.
///
/// Fails with `invalid` if the key is damaged or its contributions
/// do not form a chain, and with `unavailable` if memory runs out.
[[nodiscard]] Result<NewKey> contribute(std::string_view zkey, std::string_view name,
                                        unsigned threads, Random& random);

/// A public value from which a contribution was derived, by hashing it 2^log_iterations times.
struct Beacon {
  std::string value = {};
  unsigned log_iterations = 0;
};

/// A contribution that has been checked.
struct CheckedContribution {
  std::string name;  ///< any bytes; no hash covers them
  std::string hash;
  std::optional<Beacon> beacon;
};

/// The verdict on a key. If it has a flaw, the other members are empty.
struct KeyReport {
  std::string flaw = {};
  /// The hash of the first key. Empty if the powers of tau lack a point that it covers, which
  /// happens with a domain above 2^14 and a file of just that size.
  std::string circuit_hash = {};
  std::vector<CheckedContribution> contributions = {};
};

/// The contents of the files that belong to a key.
struct KeyFiles {
  std::string_view r1cs;
  std::string_view ptau;
  std::string_view zkey;
};

/// Checks that a key follows from the circuit, the powers of tau and its contributions, like
/// `snarkjs zkey verify`. Unlike there, it is also a flaw if the key visibly allows forged proofs.
/// `random` must be unpredictable. Fails if there is no verdict: if a file cannot be parsed, the
/// powers of tau are wrong or too few, a beacon takes too long, or memory runs out.
[[nodiscard]] Result<KeyReport> verify_key(const KeyFiles& files, unsigned threads, Random& random);

/// Exports the verification key, byte for byte like snarkjs. Fails with `invalid` if
/// the file is damaged or allows forged proofs, as before the first contribution.
[[nodiscard]] Result<std::string> export_key(std::string_view zkey);

}  // namespace vcp::zk
