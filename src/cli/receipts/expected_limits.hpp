// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "expectation.hpp"
#include "vcp/base/json.hpp"

namespace vcp::cli {

/// Returns whether a flag gives the value of any limit.
[[nodiscard]] bool states_a_limit(const ExpectationArguments& asked);

/// Returns whether `--exact` leaves the memory limit uncompared. It does so only for a higher limit
/// than the default, and only if the flags name a folder `model`, for which `vcp models` raises it.
[[nodiscard]] bool has_memory_of_a_model(const ExpectationArguments& asked,
                                         const json::Value& receipt);

/// Writes the member `limits` of the request, unless the flags say nothing about the limits.
void write_expected_limits(json::Writer& writer, const ExpectationArguments& asked,
                           const json::Value& receipt);

/// Returns the flags that state the receipt's limits, such as "--memory-mb 16", for those limits
/// that `--exact` took for defaults and that have other values. Returns "" if there are none.
[[nodiscard]] std::string flags_for_unstated_limits(const ExpectationArguments& asked,
                                                    const json::Value& receipt);

}  // namespace vcp::cli
