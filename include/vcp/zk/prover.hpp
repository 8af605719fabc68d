// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/hash.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/zk/groth16.hpp"

// Creates Groth16 proofs from circom and snarkjs files. docs/internals/groth16.md explains what is
// secret and what timing reveals.

namespace vcp::zk {

/// A proof and its public signals.
struct Proven {
  Proof proof;
  std::vector<Fr> signals;
};

/// A validated `.zkey`, ready for proving. The file stays mapped, so truncating it can kill this
/// process. Thread-safe; proofs can run in parallel.
class Prover {
 public:
  /// Maps a snarkjs Groth16 `.zkey` and checks every index and point, which takes a few tenths of a
  /// second for 50,000 wires. A file that passes is recorded by its SHA-256 in the directory
  /// `checked`, so later calls only hash it. That directory must be private to this user.
  ///
  /// Fails with `io` if the file cannot be read, `invalid` if it is damaged or allows forged proofs
  /// (such as a key without contributions), and `unavailable` if memory runs out.
  [[nodiscard]] static Result<Prover> open(const std::filesystem::path& zkey,
                                           const std::filesystem::path& checked, unsigned threads,
                                           Random& random);

  /// Opens a `.zkey` in memory, as above. The bytes must remain valid while `owner` exists.
  [[nodiscard]] static Result<Prover> open(std::string_view zkey, std::shared_ptr<const void> owner,
                                           const std::filesystem::path& checked, unsigned threads,
                                           Random& random);
  Prover(Prover&&) noexcept;
  Prover& operator=(Prover&&) noexcept;
  ~Prover();

  /// Returns the SHA-256 of the file.
  [[nodiscard]] const Digest& digest() const;
  /// Returns the verifying key, which callers should compare with the circuit's registered key.
  [[nodiscard]] const VerifyingKey& verifying_key() const;

  /// Returns the peak memory of this object and one call to prove(), excluding the mapped file.
  [[nodiscard]] std::uint64_t memory_bytes(unsigned threads) const;

  /// Returns the number of values in a witness and the size of its `.wtns`, respectively.
  [[nodiscard]] std::uint64_t witness_values() const;
  [[nodiscard]] std::uint64_t witness_bytes() const;

  /// Creates a proof from the witness in a `.wtns`, and verifies it. `random` must be unpredictable
  /// (SystemRandom), because nothing else hides the witness. Fails with `invalid` if the file is
  /// damaged, belongs to another circuit, or does not satisfy this one. Fails with `unavailable` if
  /// memory runs out or `stop` is requested, which is checked between multiexponentiations.
  [[nodiscard]] Result<Proven> prove(std::string_view wtns, unsigned threads, Random& random,
                                     const std::stop_token& stop = {}) const;

 private:
  struct State;
  explicit Prover(std::unique_ptr<const State> state);

  std::unique_ptr<const State> state_;
};

/// Returns the `.wtns` file for a witness, as snarkjs writes it. `values` holds the value of each
/// wire as 32 little-endian bytes.
[[nodiscard]] std::string to_wtns(std::string_view values);

/// Returns the contents of proof.json or public.json, byte for byte as snarkjs writes them.
[[nodiscard]] std::string to_snarkjs_json(const Proof& proof);
[[nodiscard]] std::string to_snarkjs_json(const std::vector<Fr>& signals);

}  // namespace vcp::zk
