// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "api/session.hpp"
#include "sweep.hpp"
#include "sweep_paths.hpp"
#include "tasks/submission.hpp"
#include "tasks/task_files.hpp"
#include "vcp/base/result.hpp"

namespace vcp::cli {

/// The local files of a sweep's tasks. Those that all tasks share are read and uploaded once.
class SweepFiles {
 public:
  /// The files of one task.
  struct OfTask {
    std::vector<LocalFile> own;  ///< the memory that `sent` points into
    std::vector<SentFile> sent;
  };

  /// `packages` are the requirements for Python packages.
  SweepFiles(Session& session, SweepPaths& paths, std::vector<std::string> packages)
      : session_(session), paths_(paths), packages_(std::move(packages)) {}

  /// Takes the files without placeholders out of `pattern`, and finds its script unless that has
  /// placeholders. `parameters` may come from any task.
  [[nodiscard]] Result<> take_shared(Submission& pattern, const Parameters& parameters);

  /// Returns the files that `task` has besides the shared ones, and updates the name of its script.
  [[nodiscard]] Result<std::vector<LocalFile>> map_own(Submission& task);

  /// Adds the packages to the shared files, and what the tasks need for them to `pattern`.
  [[nodiscard]] Result<> share_packages(const std::string& interpreter, Submission& pattern);

  /// Uploads the shared files. Call it once, before `send`.
  [[nodiscard]] Result<> send_shared();

  /// Returns all files of a task, and uploads those of its own that are too large to go inline.
  [[nodiscard]] Result<OfTask> send(Submission& task);

  [[nodiscard]] const std::vector<LocalFile>& shared() const { return shared_; }

 private:
  [[nodiscard]] FindPath finder(std::string setting);

  Session& session_;
  SweepPaths& paths_;
  std::vector<std::string> packages_;
  bool script_varies_ = false;
  std::string loader_;  ///< the script that starts each task's own, if there are packages
  std::vector<LocalFile> shared_;
  std::set<std::string> shared_paths_;    ///< without `script_modules_`
  std::set<std::string> script_modules_;  ///< the files that are sent because a script imports them
  std::vector<SentFile> sent_shared_;
  std::map<std::string, std::string> blobs_;  ///< the tasks' own uploads, by local path
};

}  // namespace vcp::cli
