// SPDX-License-Identifier: Apache-2.0
#include "vcp/zk/verify.hpp"

#include "vcp/zk/files.hpp"

namespace vcp::zk {

Result<Finding> verify_proof(std::string_view key, std::string_view proof,
                             std::string_view statement) {
  const auto verifiers = ReceiptVerifiers::make();
  if (!verifiers) return std::unexpected(verifiers.error());
  const auto outcome =
      verify_files({.key = key, .proof = proof, .statement = statement}, *verifiers);
  if (!outcome) return std::unexpected(outcome.error());
  return Finding{.valid = outcome->valid, .reason = outcome->reason};
}

}  // namespace vcp::zk
