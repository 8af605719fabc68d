// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>

#include "api/server_limits.hpp"
#include "snapshot.hpp"
#include "standard_input.hpp"
#include "tasks/submission.hpp"
#include "uploads.hpp"

/// Lays out a snapshot in the sandbox. A file that cannot be sent is marked so in the snapshot,
/// because the program may well not need it.
namespace vcp::cli::exec {

/// Contents by their paths in a submission.
using SandboxFiles = std::map<std::string, Content>;

/// Returns the name under which a module runs and is installed.
[[nodiscard]] std::string tool_name(const std::string& module);

/// Gives the files their local paths, and adds the setup that asks the program for a journal.
/// `is_extended` says whether the module has kExtendedJournalExport.
[[nodiscard]] Result<SandboxFiles> lay_out_with_setup(Session& session, Snapshot& snapshot,
                                                      const StandardInput& input, bool is_extended,
                                                      Submission& task);

/// Puts the working folder at the root, where a module without a journal starts.
[[nodiscard]] Result<SandboxFiles> lay_out_at_root(Session& session, Snapshot& snapshot,
                                                   const Submission& task);

/// Names the files that were left out, for a module whose journal cannot show that it missed them.
void warn_of_unsent_files(const Snapshot& snapshot, ServerLimits& limits);

}  // namespace vcp::cli::exec
