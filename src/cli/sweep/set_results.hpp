// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <set>
#include <string>

#include "command.hpp"
#include "json/responses.hpp"
#include "session.hpp"

namespace vcp::cli {

/// The name of the table that lists the tasks in a result folder.
inline constexpr const char* kIndexFile = "index.csv";

/// The destination of a set's outputs: a folder, a CSV table or, if both are empty, standard
/// output.
struct SetTarget {
  std::string folder = {};
  std::string csv = {};
  bool raw = false;  ///< leave table cells unchanged, even if they look like formulas
  std::set<std::string> inputs = {};  ///< the set's input files, which are never removed
};

void declare(CLI::App& app, SetTarget& target);

/// Calls `visit` for each task of a set, in order. A non-empty `status` filters the tasks.
[[nodiscard]] Result<> for_each_task(Session& session, const std::string& set,
                                     const std::string& status,
                                     const std::function<Result<>(const TaskInfo&)>& visit);

/// Prints a warning with the counts of a set's tasks, unless all of them have completed.
[[nodiscard]] Result<> warn_of_missing_outputs(Session& session, const std::string& set);

/// Writes the outputs of a set's completed tasks to `target`. Removes the results of an earlier run
/// from the folder only if the set has ended, and at least one task has completed.
[[nodiscard]] Result<> collect(Session& session, const std::string& set, const SetTarget& target);

}  // namespace vcp::cli
