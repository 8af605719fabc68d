// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/zk/curve.hpp"

// Groth16 over BN254 (eprint 2016/260): e(A, B) = e(α, β) · e(IC₀ + Σ sᵢ·ICᵢ₊₁, γ) · e(C, δ).
// Nothing is constant time, because all inputs are public. docs/internals/groth16.md has the
// formulas.

namespace vcp::zk {

/// A proof. Anyone can turn it into another valid proof of the
/// same statement, so never use its bytes as an identifier.
struct Proof {
  G1 a;
  G2 b;
  G1 c;

  friend bool operator==(const Proof&, const Proof&) = default;
};

struct VerifyingKey {
  G1 alpha;
  G2 beta;
  G2 gamma;
  G2 delta;
  std::vector<G1> ic;  ///< one more than the number of public signals

  friend bool operator==(const VerifyingKey&, const VerifyingKey&) = default;
};

/// Returns true for a key from `vcp circuits setup --development`, under which anyone can forge
/// proofs. Such a key is recognised by its α, which survives contributions and changes of format.
[[nodiscard]] bool is_development(const VerifyingKey& key);

/// The maximum number of public signals in a key.
inline constexpr std::size_t kMaxPublicSignals = 4096;

/// The result of a verification.
enum class Verdict : std::uint8_t {
  valid,
  signal_count,  ///< too few or too many public signals
  infinity,      ///< A, B or C is infinity
  a_off_curve,
  b_off_curve,
  c_off_curve,
  b_outside_subgroup,  ///< B is on the twist but not of order r
  equation_fails,      ///< the points are valid, but do not prove this statement
};

/// Returns a readable message, such as "the proof does not hold for these public signals".
[[nodiscard]] std::string_view to_string(Verdict verdict);

/// One proof in a batch and its public signals, both owned by the caller.
struct Claim {
  const Proof* proof;
  std::span<const Fr> signals;
};

class Verifier;

/// A validated key with the precomputed values that all its proofs share: about 45 kB, plus 5 kB
/// per public signal. Copies share the data. Thread-safe.
class PreparedKey {
 public:
  explicit PreparedKey(std::shared_ptr<const Verifier> verifier) : verifier_(std::move(verifier)) {}

  [[nodiscard]] std::size_t public_signals() const;
  [[nodiscard]] const Verifier& verifier() const { return *verifier_; }

 private:
  std::shared_ptr<const Verifier> verifier_;
};

/// Validates and prepares a key. Fails with `invalid` and the reason if the key is malformed or
/// would allow forged proofs: a point off its curve or outside its subgroup; infinity as α, β, γ, δ
/// or IC₀; γ = ±δ; δ equal to the generator (a setup without contributions); or no IC points. Fails
/// with `too_large` if it has more than kMaxPublicSignals public signals.
[[nodiscard]] Result<PreparedKey> prepare(const VerifyingKey& key);

/// Verifies one proof.
[[nodiscard]] Verdict verify(const PreparedKey& key, const Proof& proof,
                             std::span<const Fr> signals);

/// Verifies many proofs under one key using a random linear combination, and returns a verdict for
/// each claim. An invalid proof passes with probability at most 2^-127 if `random` is unpredictable
/// (SystemRandom). A batch that fails is bisected to find the invalid proofs.
[[nodiscard]] std::vector<Verdict> verify_batch(const PreparedKey& key,
                                                std::span<const Claim> claims, Random& random);

}  // namespace vcp::zk
