// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "api/session.hpp"
#include "rerun.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"
#include "vcp/node/execute.hpp"

namespace vcp::cli {

/// A task with checkpoints that is ready to run on this machine.
struct PausableTask {
  const node::Execute& execute;
  const node::Job& job;  ///< its lease has no stretch
  const Replay& replay;
  bool shows_progress = true;
};

/// Runs the task of a verified receipt, or one interval of it, and compares each checkpoint up to
/// the first that differs. `directory` is a private temporary directory.
[[nodiscard]] Result<Rerun> replay_intervals(Session& session, const json::Value& receipt,
                                             const IntervalArguments& arguments,
                                             const PausableTask& task,
                                             const std::string& directory);

/// Runs the whole task, and compares only the hash of its checkpoints, which needs no coordinator.
[[nodiscard]] Result<Rerun> replay_unlisted_intervals(const json::Value& receipt,
                                                      const PausableTask& task);

/// Passes all bytes of a state to `sink`, in parts.
[[nodiscard]] Result<> copy_state(const ByteSource& state, const client::Sink& sink);

}  // namespace vcp::cli
