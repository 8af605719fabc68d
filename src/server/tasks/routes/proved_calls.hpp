// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "rest/state.hpp"
#include "submission.hpp"
#include "vcp/wasm2r1cs/call.hpp"

/// Tasks whose proof covers the call itself, because the circuit was compiled from the function.
namespace vcp::rest {

/// Returns whether the submission must go through `tie_to_call`.
[[nodiscard]] bool is_proved_call(State& api, const std::string& owner,
                                  const Submission& submission);

/// Checks the call against its circuit and computes the input signals that nodes prove and the
/// server expects, using the submitter's salt or a random one. Removes private arguments from the
/// task's `args`. Reads the input from disk, so call it on a thread pool.
[[nodiscard]] Result<> tie_to_call(State& api, const std::string& owner, Submission& submission);

/// Undoes `tie_to_call`, returning the spec as it was submitted. Other specs are returned
/// unchanged.
[[nodiscard]] model::TaskSpec without_call(model::TaskSpec spec);

/// Returns the salt that the submitter chose, if any. A retry reuses it to get the same commitment.
[[nodiscard]] std::optional<zk::Fr> given_salt(const model::TaskSpec& spec);

void write_function(json::Writer& writer, const wasm2r1cs::ProvedFunction& function);

}  // namespace vcp::rest
