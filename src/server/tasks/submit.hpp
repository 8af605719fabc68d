// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>

#include "engine/transaction.hpp"

namespace vcp::server {

/// Calls Scheduler::submit and adds references to the task's content. Fails with `invalid` if a
/// task or set that it depends on does not exist or ended without completing.
[[nodiscard]] Result<model::TaskPtr> submit_task(
    Transaction& transaction, model::TaskSpec&& spec,
    std::optional<model::TaskStatus> again = std::nullopt);

/// Completes a task that is ready to run by reusing the result of an equal task, if there is one.
void complete_by_reuse(Transaction& transaction, const model::Task& task);

}  // namespace vcp::server
