// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "api/session.hpp"
#include "base/exit.hpp"
#include "commitments.hpp"
#include "tasks/submission.hpp"

namespace vcp::cli {

/// Implements `vcp submit MODULE … --prove NAME`: has a node prove the call with circuit NAME,
/// verifies the proof locally, and prints the output. Writes NAME.proof.json, NAME.public.json and
/// NAME.key.json for snarkjs, and saves the salt and the private arguments in NAME.inputs.json.
/// Files from an earlier call with a different salt are renamed, not overwritten.
[[nodiscard]] Result<Exit> submit_proved(Session& session, Submission submission,
                                         const std::string& module_id, const Input& input,
                                         const std::string& name, const SaltArguments& salt);

}  // namespace vcp::cli
