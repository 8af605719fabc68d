// SPDX-License-Identifier: Apache-2.0
// Assembles the server's route table from its groups.
#include "routes.hpp"

#include "openapi.hpp"
#include "system/routes/page.hpp"

namespace vcp::rest {

using http::Request;

http::Reply Binder::operator()(Handled (*handler)(State&, Request&)) const {
  return [&api = api_, handler](Request& request) { return handler(api, request); };
}

http::Call Binder::operator()(Async<Handled> (*handler)(State&, Request&)) const {
  return [&api = api_, handler](Request& request) { return handler(api, request); };
}

http::Stream Binder::operator()(Async<void> (*handler)(State&, http::Exchange&)) const {
  return [&api = api_, handler](http::Exchange& exchange) { return handler(api, exchange); };
}

Api::Api(Services services) : state_(std::make_unique<State>(std::move(services))) {
  std::vector<Route> all = routes();
  std::erase_if(all, [](const Route& route) { return route.tag.empty(); });
  state_->openapi = render_openapi(all);
  state_->docs = render_docs(all);
}

Api::~Api() = default;

const std::string& Api::openapi() const { return state_->openapi; }

std::vector<Route> Api::routes() {
  const Binder to(*state_);
  const Limits& limits = state_->services.limits;
  std::vector<Route> all;
  for (auto group : {page_routes(), system_routes(to), node_routes(to), content_routes(to, limits),
                     task_routes(to, limits), set_routes(to), proof_routes(to, limits),
                     fl_routes(to, limits), log_routes(to), token_routes(to)}) {
    std::ranges::move(group, std::back_inserter(all));
  }
  return all;
}

}  // namespace vcp::rest
