// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string_view>

#include "vcp/scheduler/reports.hpp"

/// Decides whether a node's report may enter a task's record. The other rules assert what is
/// checked here, so these functions must assume nothing about a report.
namespace vcp::scheduler {

/// Returns whether a report counts as a result, as opposed to a failed attempt or a hand-back.
[[nodiscard]] bool is_result(const Task& task, const Lease& lease, const Report& report);

/// Returns why no run of a live lease can have had the reported result, or nullopt if one can.
[[nodiscard]] std::optional<std::string_view> find_flaw(const Task& task, const Report& report);

}  // namespace vcp::scheduler
