// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "vcp/zk/groth16.hpp"

namespace vcp::zk {

/// Verifies proofs under one prepared key, using one instruction set. Immutable.
class Verifier {
 public:
  virtual ~Verifier() = default;

  [[nodiscard]] virtual std::size_t public_signals() const = 0;
  [[nodiscard]] virtual Verdict verify(const Proof& proof, std::span<const Fr> signals) const = 0;
  [[nodiscard]] virtual std::vector<Verdict> verify_batch(std::span<const Claim> claims,
                                                          Random& random) const = 0;
};

/// Creates a verifier that runs on any CPU. `key` must have passed the checks in prepare().
std::shared_ptr<const Verifier> make_portable_verifier(const VerifyingKey& key);

#if defined(__x86_64__)
/// Creates a verifier that requires Adx::available(). If `lanes` is set, it also requires
/// Lanes::available(), and verifies batches eight proofs at a time.
std::shared_ptr<const Verifier> make_adx_verifier(const VerifyingKey& key, bool lanes);
#endif

}  // namespace vcp::zk
