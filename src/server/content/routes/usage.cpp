// SPDX-License-Identifier: Apache-2.0
// Reports storage usage to owners and administrators.
#include "usage.hpp"

#include <set>

#include "rest/endpoint.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/pagination.hpp"
#include "state/keys_after.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using server::Usage;

namespace {

constexpr Parameter kAllOwners{"all", param::Flag{},
                               "For administrators: whether to include owners that store nothing, "
                               "but have tokens, unfinished tasks or quotas of their own."};

/// Returns the usage of each owner that the caller may see, always including the caller's own.
Usage::ByOwner visible_usage(State& api, const http::Principal& who) {
  const Usage& usage = api.views.usage;
  Usage::ByOwner shown;
  if (who.role == http::Role::admin) shown = usage.all();
  shown.erase(std::string(server::kPublisher));
  shown.try_emplace(who.owner, usage.of(who.owner));
  return shown;
}

/// An owner's usage and quotas.
struct UsageResponse {
  std::string_view owner = {};
  std::uint64_t stored = 0;
  std::uint64_t objects = 0;
  std::uint64_t active_tasks = 0;
  scheduler::OwnerPolicy policy = {};
  std::uint64_t max_blob_bytes = 0;
  std::uint64_t max_scratch_bytes = 0;
};

template <class Visitor>
void describe(Visitor& visit, const UsageResponse& r) {
  visit(r.owner, {.name = "owner", .schema = "Owner"});
  visit(r.stored,
        {.name = "stored_bytes",
         .help =
             "Uploads, models, the inputs and outputs of tasks, and the logs of attempts without a "
             "result. Identical content counts once."});
  visit(r.objects,
        {.name = "objects", .help = "Modules, blobs, circuits, sets and FL client tokens."});
  visit(r.active_tasks, {.name = "active_tasks", .help = "Tasks that have not ended."});
  visit(r.policy.weight,
        {.name = "weight", .help = "Its share of the nodes, relative to other owners."});
  const auto quota = [&visit](std::uint64_t most, json::Name name) {
    visit(most == UINT64_MAX ? nullptr : &most,
          {.name = name, .help = "null if there is no limit."});
  };
  quota(r.policy.max_stored_bytes, "max_stored_bytes");
  quota(r.policy.max_objects, "max_objects");
  quota(r.policy.max_pending, "max_pending");
  quota(r.policy.max_running, "max_running");
  quota(r.policy.max_fl_jobs, "max_fl_jobs");
  visit(r.max_blob_bytes, {.name = "max_blob_bytes", .help = "The limit on the size of one blob."});
  visit(r.max_scratch_bytes,
        {.name = "max_scratch_bytes", .help = "The limit on the scratch space of one task."});
  const std::uint32_t max_priority = r.policy.max_priority;
  visit(max_priority < 9 ? &max_priority : nullptr,
        {.name = "max_priority",
         .help = "The highest priority that counts for its tasks. Left out if there is no cap.",
         .empty = Empty::left_out});
}

/// Returns the owners that follow `after` in the list: at least `count`, if there are that many.
/// Only the first `count` are sure to be without gaps.
std::set<std::string> listed_owners(State& api, const http::Principal& who, bool all_owners,
                                    const std::string& after, std::size_t count) {
  const server::Views& views = api.views;
  std::set<std::string> owners;
  const auto add = [&owners](const std::vector<std::string>& more) {
    owners.insert(more.begin(), more.end());
  };
  if (who.role == Role::admin) {
    add(views.usage.owners(after, count + 1));
    owners.erase(std::string(server::kPublisher));
    if (all_owners) {
      add(views.tokens.owners(after, count));
      add(views.tasks.active_owners(after, count));
      add(server::keys_after(views.settings.owners, after, count));
    }
  }
  if (who.owner > after) owners.insert(who.owner);
  return owners;
}

Async<Handled> list_usage(State& api, http::Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto asked, page_of(query));
  VCP_CO_TRY_ASSIGN(const bool all_owners, query.get(kAllOwners));
  const server::Views& views = api.views;
  Pager pager(asked.limit);
  for (const std::string& owner : listed_owners(api, request.principal, all_owners,
                                                asked.cursor.value_or(""), asked.limit + 1)) {
    if (pager.end_if_full()) break;
    const UsageResponse response{.owner = owner,
                                 .stored = views.usage.of(owner),
                                 .objects = views.count_objects(owner),
                                 .active_tasks = views.tasks.count_active(owner),
                                 .policy = views.policy(owner),
                                 .max_blob_bytes = api.limits.blob_bytes,
                                 .max_scratch_bytes = api.limits.scratch_bytes};
    pager.add(protocol::to_json(response, Empty::written), owner);
  }
  VCP_CO_TRY(co_await api.coordinator.durable_now());
  co_return pager.response(request);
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
       .summary = "How much each owner uses, and its quotas",
       .detail = "Administrators see all owners; everyone else sees only their own usage.",
       .parameters = {kLimit, kCursor, kAllOwners},
       .success = {.schema = "UsageList", .paged = true},
       .handler = list_usage});

  endpoints.define("Usage", response_schema("", UsageResponse{}));
  endpoints.define("UsageList", list_schema("Usage"));
}

}  // namespace vcp::rest
