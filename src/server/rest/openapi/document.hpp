// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "rest/endpoint.hpp"

namespace vcp::rest {

/// Defines the schemas that belong to no single feature, such as those of problems and digests.
void add_common_schemas(Endpoints& endpoints);

/// Renders the OpenAPI 3.1 document of the endpoints as JSON. `subpath` is the path under which a
/// proxy offers the server, if any.
[[nodiscard]] std::string render_openapi(const Endpoints& endpoints,
                                         const std::string& subpath = {});

}  // namespace vcp::rest
