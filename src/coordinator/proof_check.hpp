// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "vcp/base/result.hpp"
#include "vcp/coordinator/catalog.hpp"
#include "vcp/coordinator/proofs.hpp"
#include "vcp/mesh/task.hpp"
#include "vcp/store/content.hpp"

namespace vcp::coordinator {

/// The components needed to check a proof.
struct ProofCheck {
  const store::ContentStore& files;
  const Catalog<Circuit>& circuits;
  ProofVerifier& proofs;
};

/// Returns why a result's proof is unacceptable: it is missing, invalid, or not bound to this run
/// as the task requires. Returns nothing if the proof is good, and fails if it cannot be checked.
[[nodiscard]] Result<std::optional<std::string>> find_flaw(const mesh::Task& task,
                                                           const mesh::TaskResult& answer,
                                                           const ProofCheck& check);

}  // namespace vcp::coordinator
