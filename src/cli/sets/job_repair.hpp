// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "api/session.hpp"
#include "vcp/base/result.hpp"

/// The option `--repair` of the commands that wait for a set.
namespace vcp::cli {

inline constexpr const char* kRepairNeedsWaiting =
    "--repair cannot be combined with --no-wait; give it to `vcp sets output` instead";

CLI::Option* declare_repair(CLI::App& app, bool& repair);

/// Fails if the coordinator cannot repair. The message says that nothing was `done`.
[[nodiscard]] Result<> check_support_for_repair(Session& session, const std::string& done);

/// Waits for the sets of a job, and repairs them until no result is in doubt. Fails if a few rounds
/// do not achieve that. Returns the sets that have the results, in the same order; only a run in
/// segments gets a new id. `way_back` is as for wait_for_set_end().
[[nodiscard]] Result<std::vector<std::string>> repair_job(Session& session,
                                                          std::vector<std::string> sets,
                                                          const std::string& way_back = {});

}  // namespace vcp::cli
