// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>
#include <vector>

#include "tasks/submission.hpp"
#include "tasks/task_files.hpp"
#include "vcp/base/result.hpp"

namespace vcp::cli {

/// Adds the modules that a Python script imports from its own folder to `files`, and those that
/// they import, and returns their paths. Does nothing unless the task's program is a Python
/// interpreter and its script is among `files`. Leaves out what the task has already, also from
/// other tasks or through the requirements in `packages`. Warns if these files read the clock.
[[nodiscard]] Result<std::vector<std::string>> add_script_modules(
    const Submission& task, std::span<const std::string> packages, std::vector<LocalFile>& files);

/// Tells the user of modules that are sent although nobody has named them.
void announce_script_modules(const std::vector<std::string>& paths);

}  // namespace vcp::cli
