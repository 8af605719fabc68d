// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "state.hpp"
#include "submission.hpp"
#include "vcp/circuit/call.hpp"

/// Tasks whose proof is of the call itself, because their circuit was made of the function.
namespace vcp::api {

/// What the circuit that a task is proved under was made of; null if `bind` ties its proof, or
/// nothing has to.
[[nodiscard]] const circuit::ProvedFunction* find_function(const coordinator::Circuit& circuit,
                                                           const mesh::TaskSpec& spec);

/// Whether what the submission demands needs `tie_to_call`.
[[nodiscard]] bool is_proved_call(State& api, const std::string& owner,
                                  const Submission& submission);

/// Checks the call against its circuit, and makes the signals that its nodes prove and the server
/// expects, with the submitter's salt or a new one. Private arguments leave the task's own
/// description. Reads the input: for the pool.
[[nodiscard]] Result<> tie_to_call(State& api, const std::string& owner, Submission& submission);

/// What such a task was submitted as; others as they are.
[[nodiscard]] mesh::TaskSpec without_call(mesh::TaskSpec spec);

/// Returns the salt that the task's submitter chose. A retry keeps it, to have the same commitment.
[[nodiscard]] std::optional<zk::Fr> given_salt(const mesh::TaskSpec& spec);

void write_function(json::Writer& writer, const circuit::ProvedFunction& function);

}  // namespace vcp::api
