// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "state/services.hpp"

namespace vcp::server {

/// Checks the task's proof requirement against the owner's circuit, and fills in the files that
/// nodes need to generate the proof.
[[nodiscard]] Result<> resolve_proof(const Views& views, const std::string& owner,
                                     model::TaskSpec& spec);

/// Returns the function that `circuit` was compiled from. Returns null if it has no manifest, or if
/// the task uses `bind`, needs no proof or is of type zk_proof.
[[nodiscard]] const wasm2r1cs::ProvedFunction* find_function(const Circuit& circuit,
                                                             const model::TaskSpec& spec);

}  // namespace vcp::server
