// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>

#include "check.hpp"
#include "report.hpp"

namespace vcp::cli::exports {

/// Checks the links between the tasks of a folder, and finds where their inputs came from. Each
/// link is looked at once, so a pipeline may be of any width.
void check_lineage(std::span<CheckedTask> tasks, Report& report);

}  // namespace vcp::cli::exports
