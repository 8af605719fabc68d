// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "rest/state.hpp"
#include "vcp/model/protocol/fields.hpp"
#include "vcp/model/task_spec.hpp"
#include "vcp/wasm/module_info.hpp"

/// Decides which submissions may have checkpoints, and what that changes about their limits.
namespace vcp::rest {

/// Checks the members of a submission that need checkpoints or rule them out, and sets the defaults
/// of a task that has them.
void check_checkpoints(protocol::Fields& fields, model::TaskSpec& spec);

/// Makes the same checks for a task that a retry has changed.
[[nodiscard]] Result<> check_changed_limits(const model::TaskSpec& spec);

/// Checks that a task with checkpoints has a module that can be paused, and a set that allows it.
[[nodiscard]] Async<Result<>> check_pausable(State& api, const wasm::ModuleInfo& info,
                                             const model::TaskSpec& spec);

}  // namespace vcp::rest
