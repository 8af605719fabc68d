// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>

#include "vcp/http/route.hpp"

namespace vcp::rest {

/// Renders the OpenAPI 3.1 document for the routes as JSON.
[[nodiscard]] std::string render_openapi(std::span<const http::Route> routes);

}  // namespace vcp::rest
