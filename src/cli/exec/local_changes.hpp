// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "snapshot.hpp"
#include "task_result.hpp"

namespace vcp::cli::exec {

/// Applies a result that has passed check_writes(). No file is replaced until all new ones are
/// written and the old ones are saved in the user's state directory. Deletions come last.
[[nodiscard]] Result<> apply_changes(const Snapshot& snapshot, const TaskResult& result,
                                     const std::string& task_id);

}  // namespace vcp::cli::exec
