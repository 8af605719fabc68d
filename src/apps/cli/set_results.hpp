// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <set>
#include <string>

#include "cli/command.hpp"
#include "cli/session.hpp"
#include "vcp/base/json.hpp"

namespace vcp::cli {

/// The table that lists the tasks in a folder of results.
inline constexpr const char* kIndexFile = "index.csv";

/// Where the outputs of a set go: into a folder or a table, or one after the other to standard
/// output.
struct SetTarget {
  std::string folder = {};
  std::string csv = {};
  bool raw = false;  ///< leave cells of tables unchanged, even if they look like formulas
  std::set<std::string> inputs = {};  ///< files that the set read, which stay in the folder
};

void declare(CLI::App& app, SetTarget& target);

/// Calls `visit` for the tasks of a set in order, those with that status if one is given.
[[nodiscard]] Result<> for_each_task(Session& session, const std::string& set,
                                     const std::string& status,
                                     const std::function<Result<>(const json::Value&)>& visit);

/// The parameters of a task as "alpha=0.1, file=north.csv".
[[nodiscard]] std::string parameters_of(const json::Value& task);

/// Writes what the completed tasks of a set gave.
[[nodiscard]] Result<> collect(Session& session, const std::string& set, const SetTarget& target);

}  // namespace vcp::cli
