// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "api/session.hpp"
#include "tasks/submission.hpp"
#include "tasks/task_files.hpp"
#include "vcp/base/result.hpp"

/// The Python packages that a script can import.
namespace vcp::cli {

/// Declares `--package`, whose values are passed to add_packages().
CLI::Option* declare_packages(CLI::App& app, std::vector<std::string>& requirements);

/// Returns whether Python's arguments begin with a script, `-c CODE` or `-m MODULE`.
[[nodiscard]] bool starts_python_program(const std::vector<std::string>& argv);

/// Resolves and compiles packages, and changes a task and its files so that its script can import
/// them. `interpreter` is the id of the task's module. If this machine cannot compile the packages,
/// waits for a rechecked task that does. Does nothing without requirements.
[[nodiscard]] Result<> add_packages(Session& session, const std::vector<std::string>& requirements,
                                    const std::string& interpreter, Submission& task,
                                    std::vector<LocalFile>& files);

}  // namespace vcp::cli
