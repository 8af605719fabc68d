// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <unordered_map>
#include <vector>

#include "start.hpp"
#include "tasks/commands.hpp"

namespace vcp::server {

/// Submits the retry or the repair of an ended task. In a set, the sender must make sure that no
/// other one replaces the same task.
struct RetryTask {
  model::TaskPtr ended;
  SubmitTask submit;
  RetryStart start = {};

  [[nodiscard]] Result<model::TaskPtr> run(Transaction& transaction);
};

/// Submits several of them in one commit. A task that waited for a replaced task now waits for its
/// replacement. Tries every task, unless the owner has too many pending ones.
struct RetryTasks {
  /// Maps the id of each ended task to the id of the new one.
  using Replacements = std::unordered_map<model::WorkId, model::WorkId>;

  struct Outcome {
    Replacements replacements = {};
    std::optional<Error> refusal = {};  ///< `rate_limited`, or else the first error
  };

  std::vector<RetryTask> tasks = {};
  Replacements replacements = {};  ///< made by earlier commands of the same retry

  [[nodiscard]] Result<Outcome> run(Transaction& transaction);
};

/// Allows the tasks of a set to be retried, even if the set was cancelled.
struct ReopenSet {
  model::SetId id;

  [[nodiscard]] Result<model::SetPtr> run(Transaction& transaction) const;
};

/// Records whether a repair has yet to submit some rows that a false failure has cancelled. The set
/// itself no longer says so once it has been reopened, and the rows take many commits.
struct MarkRestart {
  model::SetId set;
  bool is_unfinished = false;

  [[nodiscard]] Result<bool> run(Transaction& transaction) const;
};

/// Changes nothing. Like any command, it is answered once all earlier commits are durable.
struct AwaitDurability {
  [[nodiscard]] static Result<bool> run(Transaction& /*transaction*/) { return true; }
};

}  // namespace vcp::server
