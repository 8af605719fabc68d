// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "vcp/zk/groth16.hpp"

namespace vcp::zk {

/// The points that commitments add to the verification of a proof. All must be on the curve.
struct Extension {
  G1 input;               ///< is added to IC₀ + Σ sᵢ·ICᵢ₊₁
  std::vector<G1> terms;  ///< the Pⱼ of a second equation Π e(Pⱼ, Qⱼ) = 1, whose Qⱼ are the key's
};

/// A claim that has an extension if and only if its key has a second equation.
struct ExtendedClaim {
  const Proof* proof;
  std::span<const Fr> signals;
  const Extension* extension = nullptr;
};

/// Verifies proofs under one prepared key, using one instruction set. Immutable.
class Verifier {
 public:
  virtual ~Verifier() = default;

  [[nodiscard]] virtual std::size_t public_signals() const = 0;
  [[nodiscard]] virtual Verdict verify(const ExtendedClaim& claim) const = 0;
  [[nodiscard]] virtual std::vector<Verdict> verify_batch(std::span<const ExtendedClaim> claims,
                                                          Random& random) const = 0;
};

/// Checks that a point of a key has order r. Fails with `invalid` and the point's name.
[[nodiscard]] Result<> check_g2(const std::string& name, const G2& point);

/// Works like prepare(), for a key with the Qⱼ of a second equation, which have passed check_g2().
[[nodiscard]] Result<PreparedKey> prepare_extended(const VerifyingKey& key,
                                                   std::span<const G2> second);

/// Creates a verifier that runs on any CPU. `key` must have passed the checks in prepare().
std::shared_ptr<const Verifier> make_portable_verifier(const VerifyingKey& key,
                                                       std::span<const G2> second);

#if defined(__x86_64__)
/// Creates a verifier that requires Adx::available(). If `lanes` is set, it also requires
/// Lanes::available(), and verifies batches eight proofs at a time.
std::shared_ptr<const Verifier> make_adx_verifier(const VerifyingKey& key,
                                                  std::span<const G2> second, bool lanes);
#endif

}  // namespace vcp::zk
