// SPDX-License-Identifier: Apache-2.0
#include "api.hpp"

#include "all_endpoints.hpp"
#include "rest/openapi/document.hpp"
#include "rest/state.hpp"
#include "system/routes/page.hpp"

namespace vcp::rest {

Api::Api(Services services)
    : state_(std::make_unique<State>(std::move(services))), routes_(page_routes()) {
  const Endpoints endpoints = all_endpoints(state_->services.limits);
  for (const Endpoint& endpoint : endpoints.all()) routes_.push_back(endpoint.route(*state_));
  state_->openapi = render_openapi(endpoints);
  state_->docs = render_docs(endpoints);
}

Api::~Api() = default;

}  // namespace vcp::rest
