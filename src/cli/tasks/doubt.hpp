// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "api/responses.hpp"
#include "api/session.hpp"
#include "repair.hpp"

namespace vcp::cli {

/// The results of a job that rest on the word of a node that was caught, and their remedy.
struct Doubt {
  std::uint64_t suspect = 0;
  std::uint64_t suspect_inputs = 0;  ///< not counting the suspect ones
  std::vector<RepairRequest> repairs;

  /// Adds the counts and the sources that `counts` has for a set.
  void add_set(const std::string& set, const SetInfo& counts);

  /// Adds a repair, unless one that is already listed does its work.
  void add_repair(const RepairRequest& repair);

  [[nodiscard]] bool empty() const { return suspect == 0 && suspect_inputs == 0; }

  /// Returns a sentence with both counts.
  [[nodiscard]] std::string counts_text() const;

  /// Returns a clause that names the commands of `repairs`.
  [[nodiscard]] std::string remedy() const;
};

/// Returns whether the task's result is suspect, has suspect inputs, or has been replaced.
[[nodiscard]] inline bool is_doubtful(const TaskInfo& task) {
  return task.suspect || task.suspect_inputs || !task.repaired_as.empty();
}

/// Warns if the task is doubtful, or its result rests on a development key.
void warn_if_doubtful(Session& session, const TaskInfo& task);

}  // namespace vcp::cli
