// SPDX-License-Identifier: Apache-2.0
#include "endpoint.hpp"

#include <algorithm>
#include <string>

#include "responses.hpp"
#include "vcp/base/check.hpp"
#include "vcp/http/forms.hpp"

namespace vcp::rest {

Body Body::json(std::string_view schema, std::uint64_t limit) {
  return {.expected = true, .limit = limit, .media_types = {kJson}, .schema = schema};
}

Body Body::json_lines(std::string_view schema, std::uint64_t limit) {
  return {.expected = true, .limit = limit, .media_types = {kJsonLines, kBytes}, .schema = schema};
}

Body Body::bytes(std::uint64_t limit, std::vector<std::string_view> types) {
  return {.expected = true, .limit = limit, .media_types = std::move(types)};
}

Body Body::ignored() { return {.limit = kSmall}; }

Body Body::optional_json(std::string_view schema) { return {.limit = kSmall, .schema = schema}; }

Async<void> Handler::finish(http::Exchange& exchange, Async<Handled> handling) {
  Handled handled = co_await std::move(handling);
  http::Response response =
      handled ? std::move(*handled)
              : http::problem(http::with_form_advice(handled.error(), exchange.request()));
  co_await send_response(exchange, std::move(response));
}

Async<void> Handler::finish(http::Exchange& exchange, Async<Result<>> handling) {
  const Result<> handled = co_await std::move(handling);
  if (handled) co_return;
  http::Response response =
      http::problem(http::with_form_advice(handled.error(), exchange.request()));
  co_await send_response(exchange, std::move(response));
}

bool Endpoint::is_in_path(const AnyParameter& parameter) const {
  const std::string start = "{" + std::string(parameter.name);
  return path.contains(start + "}") || path.ends_with(start + "...}");
}

http::Route Endpoint::route(States& states) const {
  QueryRules rules{.known = ignored_parameters};
  for (const AnyParameter& parameter : parameters) {
    if (is_in_path(parameter)) continue;
    rules.known.push_back(parameter.name);
    if (parameter.repeatable) rules.repeatable = parameter.name;
    if (lenient_query) rules.only_with.push_back(parameter.name);
  }
  return {.method = method,
          .pattern = path,
          .roles = roles,
          .body_limit = body.limit,
          .media_types = body.media_types,
          .long_poll = long_poll,
          .etag = success.etag,
          .handler = handler.bind(states, rules)};
}

void Endpoints::add(Endpoint endpoint) {
  const auto in_path = [&endpoint](const AnyParameter& each) { return endpoint.is_in_path(each); };
  const auto path_parameters = std::ranges::count_if(endpoint.parameters, in_path);
  const auto query_parameters = std::ssize(endpoint.parameters) - path_parameters;
  VCP_CHECK(path_parameters == std::ranges::count(endpoint.path, '{'));
  // Otherwise the server would ignore a parameter silently.
  VCP_CHECK(query_parameters == 0 || endpoint.handler.takes_query());
  endpoint.tag = tag_;
  endpoints_.push_back(std::move(endpoint));
}

void Endpoints::define(std::string_view name, Schema schema) {
  schemas_.emplace_back(name, std::move(schema));
}

}  // namespace vcp::rest
