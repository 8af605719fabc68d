// SPDX-License-Identifier: Apache-2.0
#include "field/adx.hpp"
#include "verifier_on.hpp"

#if defined(__x86_64__)

namespace vcp::zk {

std::shared_ptr<const Verifier> make_adx_verifier(const VerifyingKey& key,
                                                  std::span<const G2> second, bool lanes) {
  return std::make_shared<VerifierOn<Adx>>(key, second, lanes ? &miller_loops_by_eight : nullptr);
}

}  // namespace vcp::zk

#endif
