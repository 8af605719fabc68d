// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <set>
#include <string>

#include "api/responses.hpp"
#include "api/session.hpp"
#include "base/exit.hpp"
#include "items.hpp"

namespace vcp::cli {

/// The name of the table that lists the tasks in a result folder.
inline constexpr const char* kIndexFile = "index.csv";

/// The destination of a set's outputs: a folder, a CSV table or, if both are empty, standard
/// output.
struct SetTarget {
  std::string folder = {};
  std::string csv = {};
  bool raw = false;         ///< leave table cells unchanged, even if they look like formulas
  bool exit_codes = false;  ///< add the column `exit_code` to tables
  bool repair = false;      ///< the caller repairs the set first, so any doubt is an error
  std::set<std::string> inputs = {};             ///< the set's input files, which are never removed
  std::set<std::string> unused_parameters = {};  ///< only the submitter knows these
};

void declare(CLI::App& app, SetTarget& target);

/// Declares `--exit-codes`, for the commands whose tasks may have several successful codes.
void declare_exit_codes(CLI::App& app, SetTarget& target);

/// Prints a warning with the counts of a set's tasks, unless all of them have completed.
[[nodiscard]] Result<> warn_of_missing_outputs(Session& session, const std::string& set);

/// Writes the outputs of a set's completed tasks, or of their items, to `target`. Removes the
/// results of an earlier run from the folder only if the set has ended, and at least one has
/// completed. `observe` sees each item too. Warns of results that are in doubt, and of equal
/// replicates. Returns how many have completed.
[[nodiscard]] Result<std::uint64_t> collect(Session& session, const std::string& set,
                                            const SetTarget& target, const VisitItem& observe = {});

}  // namespace vcp::cli
