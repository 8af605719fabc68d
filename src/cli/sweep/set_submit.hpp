// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "command.hpp"
#include "sweep_submitter.hpp"

namespace vcp::cli {

/// Runs a program on each file of `arguments.folder` and writes out the results, as
/// `vcp sets submit` does for a sweep with no other parameters. `app` is the parsed command.
[[nodiscard]] Result<Exit> submit_folder(Session& session, const CLI::App& app,
                                         SweepArguments& arguments);

}  // namespace vcp::cli
