// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "rest/endpoint.hpp"

namespace vcp::rest {

/// Returns the routes of the web pages and their files, which are not part of the API. Tabs may
/// download from `bucket_origin`, unless it is empty.
[[nodiscard]] std::vector<http::Route> page_routes(std::string_view bucket_origin);

/// The path of the page that makes a browser tab a node. An invitation's secret is its fragment.
inline constexpr std::string_view kJoinPagePath = "/join";

/// Returns whether this server was built with the sandbox for browsers.
[[nodiscard]] bool accepts_tabs();

/// Renders the page at /docs, which displays /openapi.json. Without JavaScript, it lists the
/// endpoints.
[[nodiscard]] std::string render_docs(const Endpoints& endpoints);

/// Returns the response that carries a page, with the same security headers as the web page.
[[nodiscard]] http::Response html_response(std::string page);

}  // namespace vcp::rest
