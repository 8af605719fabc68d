// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "api/responses.hpp"
#include "commands/command.hpp"

/// Functions shared by the subcommands of `vcp fl`.
namespace vcp::cli {

/// Returns the path of a job in the API.
[[nodiscard]] std::string fl_job_path(std::string_view id);

/// Adds a subcommand to `fl` whose first argument is a job, which it stores in `id`.
CLI::App* add_fl_verb(CLI::App& fl, const char* name, const char* help, std::string& id);

void add_fl_audit(CLI::App& group, Commands& commands);

/// Returns a line with a job's name, state and progress.
[[nodiscard]] std::string progress_of(const JobInfo& job);

void add_fl_watch(CLI::App& fl, Commands& commands);

}  // namespace vcp::cli
