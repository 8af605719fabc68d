// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "rest/state.hpp"

namespace vcp::rest {

/// Appends to `text` the storage metrics of each owner that the caller may see.
void append_usage_metrics(State& api, const http::Principal& who, std::string& text);

}  // namespace vcp::rest
