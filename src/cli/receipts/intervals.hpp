// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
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
  /// Compares the end of the program with the receipt.
  std::function<Result<Rerun>(const node::Report&)> compare_ending;
};

/// Runs the task of a verified receipt, or one interval of it, and compares each checkpoint up to
/// the first that differs. `directory` is a private temporary directory.
[[nodiscard]] Result<Rerun> replay_intervals(Session& session, const json::Value& receipt,
                                             const IntervalArguments& arguments,
                                             const PausableTask& task,
                                             const std::string& directory);

}  // namespace vcp::cli
