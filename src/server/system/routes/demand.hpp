// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "rest/state.hpp"

namespace vcp::rest {

/// Returns the demand in Prometheus text format, or "" if the writer cannot say.
[[nodiscard]] Async<std::string> demand_metrics(SystemState& api);

}  // namespace vcp::rest
