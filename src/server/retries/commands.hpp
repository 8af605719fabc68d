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

}  // namespace vcp::server
