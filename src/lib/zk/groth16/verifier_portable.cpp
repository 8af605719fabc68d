// SPDX-License-Identifier: Apache-2.0
#include "verifier_on.hpp"

namespace vcp::zk {

std::shared_ptr<const Verifier> make_portable_verifier(const VerifyingKey& key,
                                                       std::span<const G2> second) {
  return std::make_shared<VerifierOn<Portable>>(key, second, nullptr);
}

}  // namespace vcp::zk
