// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/command.hpp"
#include "state/services.hpp"
#include "vcp/scheduler/scheduler.hpp"

namespace vcp::server {

/// Records a task, and its module if one was sent with it. Fails with `no_space` if that would
/// exceed the owner's quota, and with `invalid` if something that the task refers to is missing.
struct SubmitTask {
  model::TaskSpec spec;
  std::optional<Module> module = {};
  std::vector<Contents::Pin> pins = {};  ///< keep the task's content until it is recorded
  /// The final status of the task that this one replaces, when a set is retried.
  std::optional<model::TaskStatus> replaced_status = {};

  [[nodiscard]] Result<model::TaskPtr> run(Transaction& transaction);
};

/// Yields whether the scheduler has tasks left to cancel after a failure. Changes nothing.
struct IsCancelling {
  [[nodiscard]] static Result<bool> run(Transaction& transaction);
};

/// Cancels a task. Fails with `conflict` if it has ended.
struct CancelTask {
  TaskId id;

  [[nodiscard]] Result<model::TaskPtr> run(Transaction& transaction) const;
};

/// Cancels several tasks in one commit, and yields the ids of those that had not ended.
struct CancelTasks {
  std::vector<TaskId> ids;
  TaskFilter filter = {};  ///< A task that no longer matches is left alone.

  [[nodiscard]] Result<std::vector<TaskId>> run(Transaction& transaction);
};

/// Yields the reason why a task is waiting. Changes nothing.
struct ExplainTask {
  TaskId id;

  [[nodiscard]] Result<scheduler::WaitStatus> run(Transaction& transaction) const;
};

/// Returns whether the task runs a module. A zk_proof task has a circuit instead.
[[nodiscard]] inline bool runs_module(const model::TaskSpec& spec) {
  return spec.type != model::TaskType::zk_proof;
}

/// These return the errors for a submission that refers to a missing upload.
[[nodiscard]] std::unexpected<Error> no_such_module();
[[nodiscard]] std::unexpected<Error> no_such_input_blob();

}  // namespace vcp::server
