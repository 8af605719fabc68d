// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <string>

#include "api/session.hpp"
#include "tasks/submission.hpp"
#include "vcp/base/result.hpp"

/// The setting `keep_files`, which keeps what a program writes into its working folder. The C
/// library of vcp-build does the work: it moves those files to /out when the program exits.
namespace vcp::cli {

void declare_keep_files(CLI::App& app, std::string& folder);

/// Tells the program to keep its files, and gives it room for them unless the user has chosen the
/// limits. Fails with `invalid` if the module or the other settings do not allow it.
[[nodiscard]] Result<> ask_to_keep_files(Session& session, const std::string& module_id,
                                         Submission& pattern);

}  // namespace vcp::cli
