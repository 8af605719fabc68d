// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>

#include "api/server_limits.hpp"
#include "snapshot.hpp"
#include "task_result.hpp"

namespace vcp::cli::exec {

/// Sentences for the user, which may contain text from a node.
struct GuessCheck {
  std::set<std::string> faults;  ///< With any of these, a local run might give another answer.
  std::set<std::string> warnings;
};

/// Checks that each path at which the program looked was the same in the sandbox as on this
/// machine. If so, a local run would have taken the same steps. This opens no file.
[[nodiscard]] GuessCheck check_guess(const std::string& module, const Snapshot& snapshot,
                                     const TaskResult& result, ServerLimits& limits);

}  // namespace vcp::cli::exec
