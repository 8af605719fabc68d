// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "api/wait_options.hpp"
#include "base/exit.hpp"
#include "snapshot.hpp"
#include "tasks/submission.hpp"

namespace vcp::cli::exec {

/// The exit code if vcp or the mesh fails, or a result is refused. env and timeout use it too.
inline constexpr Exit kNotDelivered{125};

/// One call of a tool.
struct Call {
  Submission task;
  PathOptions paths;
  std::vector<std::string> packages;
  WaitOptions waiting;
  std::string accept;       ///< TASK or TASK@FINGERPRINT, whose result takes the place of a run
  std::string shell_words;  ///< all that follows `vcp exec` in a command that repeats this call
  bool has_pipes = false;   ///< An argument named a pipe, whose content no later call can repeat.
};

/// Runs the tool on the mesh, delivers its result, and returns its exit code.
[[nodiscard]] Result<Exit> run_call(const client::SessionOptions& connection, Call call);

}  // namespace vcp::cli::exec
