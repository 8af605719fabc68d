// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "api/session.hpp"
#include "sets/set_results.hpp"
#include "sweep.hpp"
#include "sweep_paths.hpp"

namespace vcp::cli {

struct SweepArguments {
  std::string file;
  Submission pattern;
  std::vector<std::string> packages;
  std::string on_failure;
  bool copies = false;
  std::string table;
  std::string encoding;  ///< of the table
  std::string folder;
  bool reads_folder = false;  ///< whether each task's input is its file in `folder`
  std::uint64_t count = 1;
  std::string keep_files;  ///< the folder for the results, if the working folders are kept
  SetTarget target;
  bool no_wait = false;
};

struct SubmittedSweep {
  std::string set_id;
  std::set<std::string> sources;  ///< the local files that the sweep reads
};

/// Checks that all `count` tasks can be built, and then submits them as one set. Cancels the set if
/// a task is refused or a signal arrives first.
[[nodiscard]] Result<SubmittedSweep> submit_sweep(Session& session, const SweepArguments& arguments,
                                                  SweepPaths& paths, const Combinations& all,
                                                  std::uint32_t count);

}  // namespace vcp::cli
