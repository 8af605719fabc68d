// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>

#include "vcp/http/route.hpp"

namespace vcp::rest {

/// Renders the page at /docs, which displays /openapi.json. Without JavaScript, it lists the
/// routes.
[[nodiscard]] std::string render_docs(std::span<const http::Route> routes);

}  // namespace vcp::rest
