// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "vcp/base/result.hpp"

namespace vcp::load {

/// The key of the tag by which --cleanup finds a run's tasks.
inline constexpr std::string_view kRunTag = "vcp-load";

/// Returns a submission as one line, with the tag of the run unless `run_id` is empty. Refuses
/// members with which the run's figures would be wrong, or its cleanup incomplete.
[[nodiscard]] Result<std::string> task_template(std::string_view submission,
                                                std::string_view run_id);

}  // namespace vcp::load
