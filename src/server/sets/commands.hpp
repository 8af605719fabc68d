// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <unordered_map>
#include <vector>

#include "engine/command.hpp"
#include "tasks/commands.hpp"
#include "vcp/model/set.hpp"

namespace vcp::server {

/// Creates an empty set. Fails with `no_space` if the owner has reached its quota of objects.
struct CreateSet {
  model::SetSpec spec;

  [[nodiscard]] Result<model::SetPtr> run(Transaction& transaction) const;
};

/// Cancels the tasks of a set. Fails with `conflict` if the set has ended.
struct CancelSet {
  model::SetId id;

  [[nodiscard]] Result<model::SetPtr> run(Transaction& transaction) const;
};

/// Allows the tasks of a set to be retried, even if the set was cancelled.
struct ReopenSet {
  model::SetId id;

  [[nodiscard]] Result<model::SetPtr> run(Transaction& transaction) const;
};

/// Replaces ended tasks of a reopened set with new ones. A task that waited for a replaced task now
/// waits for its replacement. Fails with `rate_limited` as soon as the owner has too many pending
/// tasks. Otherwise tries every task, and fails with the first error.
struct RetrySetTasks {
  /// Maps the id of each replaced task to the id of its replacement.
  using Replacements = std::unordered_map<model::WorkId, model::WorkId>;

  struct Retry {
    TaskId replaced;
    SubmitTask submit;
    RetryStart start = {};
  };

  std::vector<Retry> tasks = {};
  Replacements replacements = {};  ///< made by earlier commands of the same retry

  /// Yields `replacements` with the new ones added.
  [[nodiscard]] Result<Replacements> run(Transaction& transaction);
};

/// Yields the current record of a set. Changes nothing.
struct GetSet {
  model::SetId id;

  [[nodiscard]] Result<model::SetPtr> run(Transaction& transaction) const;
};

}  // namespace vcp::server
