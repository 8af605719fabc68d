// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "rest/endpoint.hpp"

namespace vcp::rest {

/// Returns all endpoints and schemas of the API.
[[nodiscard]] Endpoints all_endpoints(const Limits& limits);

}  // namespace vcp::rest
