// SPDX-License-Identifier: Apache-2.0
#include "vcp/zk/verify.hpp"

#include "vcp/base/try.hpp"
#include "vcp/zk/files.hpp"

namespace vcp::zk {

Result<Finding> verify_proof(std::string_view key, std::string_view proof,
                             std::string_view statement) {
  VCP_TRY_ASSIGN(const auto verifiers, ReceiptVerifiers::make());
  VCP_TRY_ASSIGN(const auto outcome,
                 verify_files({.key = key, .proof = proof, .statement = statement}, verifiers));
  return Finding{.valid = outcome.valid, .reason = outcome.reason};
}

}  // namespace vcp::zk
