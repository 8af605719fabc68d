// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "records/invitation.hpp"
#include "records/records.hpp"
#include "state/tasks/task_store.hpp"
#include "vcp/scheduler/scheduler.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::server {

/// The stored records from which the in-memory state is rebuilt.
struct RecoveredState {
  std::vector<std::shared_ptr<model::Node>> nodes;
  std::vector<std::shared_ptr<model::Node>> removed_offenders;
  std::vector<TaskId> refuted;  ///< see kRefutedKeys
  std::vector<std::shared_ptr<model::Set>> sets;
  std::vector<std::shared_ptr<model::Task>> active;
  std::vector<Token> tokens;
  std::vector<Invitation> invitations;
  std::vector<Module> modules;
  std::vector<Blob> blobs;
  std::vector<Circuit> circuits;
  std::optional<Epoch> last_epoch;
  std::optional<TaskId> last_ended;  ///< the greatest id of a task that has ended
  EndedCounts ended;
};

/// Reads the state from the store. Fails with `corrupt` if a record is damaged.
[[nodiscard]] Result<RecoveredState> recover_state(const store::Backend& backend);

/// Passes the stored nodes, sets and active tasks to a new scheduler. `tasks` must be loaded.
[[nodiscard]] Result<> restore_scheduler(scheduler::Scheduler& scheduler,
                                         const RecoveredState& stored, const TaskStore& tasks);

/// Returns a time that lies safely before the submission of every stored task.
[[nodiscard]] Result<Time> time_before_all_tasks(const store::Backend& backend, Time now);

/// Returns the module as the catalog holds it. A long description, which export names can cause, is
/// dropped and remains only in the store.
[[nodiscard]] Module in_memory(Module module);

/// Returns the last epoch that was issued.
[[nodiscard]] Result<std::optional<Epoch>> stored_epoch(const store::Backend& backend);
void put_epoch(store::Batch& batch, Epoch last);
void put_ended(store::Batch& batch, const EndedCounts& counts);

}  // namespace vcp::server
