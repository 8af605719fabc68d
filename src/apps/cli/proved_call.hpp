// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "cli/command.hpp"
#include "cli/commitments.hpp"
#include "cli/submission.hpp"

namespace vcp::cli {

/// `vcp submit MODULE … --prove NAME`: has a node prove the call with the files of the circuit
/// NAME, checks the proof here, and prints the output. NAME.proof.json, NAME.public.json and
/// NAME.key.json are for snarkjs; NAME.inputs.json keeps the salt and what it hides. The
/// files of an earlier call with another salt are renamed, not replaced.
[[nodiscard]] Result<Exit> submit_proved(Session& session, Submission submission,
                                         const std::string& module_id, const Input& input,
                                         const std::string& name, const SaltArguments& salt);

}  // namespace vcp::cli
