// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "rest/endpoint.hpp"

namespace vcp::rest {

/// Returns the routes of the web page and its files, which are not part of the API.
[[nodiscard]] std::vector<http::Route> page_routes();

/// Renders the page at /docs, which displays /openapi.json. Without JavaScript, it lists the
/// endpoints.
[[nodiscard]] std::string render_docs(const Endpoints& endpoints);

/// Returns the response that carries a page, with the same security headers as the web page.
[[nodiscard]] http::Response html_response(std::string page);

}  // namespace vcp::rest
