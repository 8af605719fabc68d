// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <unordered_map>

#include "doubts.hpp"

/// A deleted task leaves a *trace* if doubt could pass through it to those that read its files:
/// because it was doubtful itself, or because it rests on a task that is kept or has a trace.
namespace vcp::server {

/// Writes the traces of the tasks that one commit deletes.
class TraceWriter {
 public:
  TraceWriter(const Views& views, store::Batch& batch) : views_(views), batch_(batch) {}

  /// Must be called before the task's repair is deleted, which may have confirmed its files.
  [[nodiscard]] Result<> add(const TaskId& id);

 private:
  const Views& views_;
  store::Batch& batch_;
  std::unordered_map<TaskId, bool> matters_;  // whether a task is kept or has a trace
};

/// Returns no grounds for doubt if the task has no trace.
[[nodiscard]] Result<Provenance> read_trace(const Views& views, const TaskId& id);

/// Erases a bounded number of the traces that lead nowhere any more, the oldest first. `next`
/// is empty at first, and lets each call go on where the last one stopped.
[[nodiscard]] Result<> erase_dead_traces(const Views& views, store::Batch& batch,
                                         std::string& next);

}  // namespace vcp::server
