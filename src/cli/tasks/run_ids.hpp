// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>

#include "api/session.hpp"
#include "submission.hpp"
#include "vcp/base/result.hpp"

/// `vcp submit --segments --no-wait` prints the id of the first segment. These functions let that
/// id stand for the whole run, which the coordinator knows as a set.
namespace vcp::cli {

/// Returns the id of the run if `id` names its first segment, and otherwise `id` itself.
[[nodiscard]] Result<std::string> run_or_same(Session& session, const std::string& id);

/// Cancels a task, or the run that it begins. Returns the JSON of the task that was cancelled.
[[nodiscard]] Result<std::string> cancel_task_or_run(Session& session, const std::string& id);

/// Returns the task that has the files for `id`. For the first segment of a run, that is the last
/// one, unless each keeps its own state. Fails if the run went on but has no result.
[[nodiscard]] Result<std::string> find_task_with_files(Session& session, const std::string& id);

/// Makes submissions wait for whole runs, and read their final files. Looks up each id once.
class RunResolver {
 public:
  explicit RunResolver(Session& session) : session_(session) {}

  /// Replaces the ids of first segments in `after` and `files_from`, unless they end in
  /// kSegmentSuffix.
  [[nodiscard]] Result<> resolve(Submission& submission);

 private:
  [[nodiscard]] Result<std::string> predecessor_for(const std::string& id, bool reads_files);

  Session& session_;
  std::map<std::string, std::string> known_;
};

}  // namespace vcp::cli
