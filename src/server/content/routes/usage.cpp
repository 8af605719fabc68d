// SPDX-License-Identifier: Apache-2.0
// Reports storage usage to owners and administrators.
#include "usage.hpp"

#include "rest/all_endpoints.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/pagination.hpp"
#include "rest/state.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/protocol/member_writer.hpp"

namespace vcp::rest {

using server::Usage;

namespace {

/// Returns the usage of each owner that the caller may see, always including the caller's own.
Usage::ByOwner visible_usage(State& api, const http::Principal& who) {
  const Usage& usage = api.views().usage;
  Usage::ByOwner shown;
  if (who.role == http::Role::admin) shown = usage.all();
  shown.erase(std::string(server::kPublisher));
  shown.try_emplace(who.owner, usage.of(who.owner));
  return shown;
}

/// An owner's storage usage and limit.
struct UsageResponse {
  std::string_view owner = {};
  std::uint64_t stored = 0;
  std::optional<std::uint64_t> most = {};
};

template <class Visitor>
void describe(Visitor& visit, const UsageResponse& r) {
  visit(r.owner, {.name = "owner", .schema = "Owner"});
  visit(
      r.stored,
      {.name = "stored_bytes",
       .help =
           "Uploads, models, and the inputs and outputs of tasks. Identical content counts once."});
  visit(r.most, {.name = "max_stored_bytes", .help = "null if there is no limit."});
}

Async<Handled> list_usage(State& api, http::Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto asked, page_of(query));
  const Usage::ByOwner all = visible_usage(api, request.principal);
  VCP_CO_TRY(co_await api.coordinator().durable_now());

  std::string items;
  std::optional<std::string> next;
  std::string last;
  std::size_t count = 0;
  json::Writer writer(items);
  writer.begin_array();
  for (auto at = asked.cursor ? all.upper_bound(*asked.cursor) : all.begin(); at != all.end();
       ++at) {
    if (count++ == asked.limit) {
      next = last;
      break;
    }
    const auto& [owner, bytes] = *at;
    const std::uint64_t most = api.views().policy(owner).max_stored_bytes;
    last = owner;
    UsageResponse response{.owner = owner, .stored = bytes};
    if (most != UINT64_MAX) response.most = most;
    protocol::write_value(writer, response, Text::any, Empty::written);
  }
  writer.end_array();
  co_return list_response(request, std::move(items), next);
}

}  // namespace

void append_usage_metrics(State& api, const http::Principal& who, std::string& text) {
  text += "# HELP vcp_stored_bytes Content on disk, by owner\n# TYPE vcp_stored_bytes gauge\n";
  for (const auto& [owner, bytes] : visible_usage(api, who)) {
    text += "vcp_stored_bytes{owner=\"" + owner + "\"} " + std::to_string(bytes) + "\n";
  }
}

void add_usage_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::system);
  endpoints.add(
      {.method = Method::get,
       .path = "/api/v1/usage",
       .roles = kReaders,
       .summary = "How much each owner stores, and its limit",
       .detail = "Administrators see all owners; everyone else sees only their own usage.",
       .parameters = {kLimit, kCursor},
       .success = {.schema = "UsageList", .paged = true},
       .handler = list_usage});

  endpoints.define("Usage", response_schema("", UsageResponse{}));
  endpoints.define("UsageList", list_schema("Usage"));
}

}  // namespace vcp::rest
