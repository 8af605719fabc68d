// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "expectation.hpp"
#include "vcp/base/json.hpp"

namespace vcp::cli {

/// Returns whether a flag gives the value of any limit.
[[nodiscard]] bool states_a_limit(const ExpectationArguments& asked);

/// Writes the member `limits` of the request, unless the flags say nothing about the limits.
void write_expected_limits(json::Writer& writer, const ExpectationArguments& asked);

/// Returns the flags that state the receipt's limits, such as "--memory-mb 16", for those limits
/// that `--exact` took for defaults and that have other values. Returns "" if there are none.
[[nodiscard]] std::string flags_for_unstated_limits(const ExpectationArguments& asked,
                                                    const json::Value& receipt);

}  // namespace vcp::cli
