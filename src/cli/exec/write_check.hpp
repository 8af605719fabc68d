// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <set>
#include <string>

#include "snapshot.hpp"
#include "task_result.hpp"

namespace vcp::cli::exec {

struct WriteCheck {
  std::set<std::string> forbidden;   ///< sentences about changes that no flag allows
  std::set<std::string> unexpected;  ///< paths that --writes would allow
  std::set<std::string> changed;     ///< targets that differ from the snapshot
  std::set<std::string> present;     ///< new files that a parallel job has made with the same bytes
};

/// Checks a result's changes against the rules, and against what is on the disk now.
[[nodiscard]] WriteCheck check_writes(const Snapshot& snapshot, const TaskResult& result);

/// Removes the files that the program left directly in /tmp without being asked to, and returns
/// their paths.
[[nodiscard]] std::vector<std::string> drop_temporary_files(const PathRules& rules,
                                                            TaskResult& result);

/// Returns a short hash of the stamps of a result's inputs in the snapshot, and of its targets on
/// the disk. It lets a later command tell whether any of them has changed.
[[nodiscard]] std::string fingerprint_of(const Snapshot& snapshot, const TaskResult& result);

/// Returns the stamps of the inputs that the program used, and of its targets as they are now.
/// Without a journal, every file that was sent counts as used.
[[nodiscard]] std::multimap<std::string, FileStamp> stamps_that_matter(const Snapshot& snapshot,
                                                                       const TaskResult& result);

}  // namespace vcp::cli::exec
