// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "api/responses.hpp"

/// Functions shared by the subcommands of `vcp fl`.
namespace vcp::cli {

/// Returns the path of a job in the API.
[[nodiscard]] std::string fl_job_path(std::string_view id);

/// Returns a line with a job's name, state and progress.
[[nodiscard]] std::string progress_of(const JobInfo& job);

}  // namespace vcp::cli
