// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "deletion.hpp"
#include "engine/command.hpp"

namespace vcp::server {

/// Deletes ended tasks, except those that belong to a set or whose files are still needed.
struct DeleteTasks {
  std::vector<EndedTask> tasks;

  [[nodiscard]] Result<DeletedTasks> run(Transaction& transaction) const {
    return delete_tasks(transaction, tasks);
  }
};

/// Runs one step of a SetDeletion or a BlobDeletion, and yields the deletion for the next step.
template <class Deletion>
struct AdvanceDeletion {
  Deletion deletion;

  [[nodiscard]] Result<Deletion> run(Transaction& transaction) {
    VCP_TRY(deletion.step(transaction));
    return std::move(deletion);
  }
};

}  // namespace vcp::server
