// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "state/catalog.hpp"
#include "state/proof_verifier.hpp"
#include "vcp/base/result.hpp"
#include "vcp/model/task.hpp"
#include "vcp/store/content.hpp"

namespace vcp::server {

/// The components needed to check a proof.
struct ProofCheck {
  const store::ContentStore& files;
  const Catalog<Circuit>& circuits;
  ProofVerifier& proofs;
};

/// Returns why a result's proof is unacceptable: it is missing, invalid, or not bound to this run
/// as the task requires. Returns nothing if the proof is good, and fails if it cannot be checked.
[[nodiscard]] Result<std::optional<std::string>> find_flaw(const model::Task& task,
                                                           const model::TaskResult& answer,
                                                           const ProofCheck& check);

}  // namespace vcp::server
