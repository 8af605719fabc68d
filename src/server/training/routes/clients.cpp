// SPDX-License-Identifier: Apache-2.0
// Takes the announcements of clients, and lists the clients of a job.
#include "access.hpp"
#include "declaration.hpp"
#include "render.hpp"
#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/pagination.hpp"
#include "rest/responses.hpp"
#include "training/commands.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Request;
using server::FlSite;

namespace {

constexpr Parameter kAnnouncedFor{
    "valid_sec", param::Integer{.greatest = 3'600, .fallback = 30},
    "For how long the announcement holds. 0 says that the client is leaving."};

Async<Handled> announce_fl_client(State& api, Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto view, find_fl_job(api, request));
  VCP_CO_TRY_ASSIGN(const auto client, sender_of(request, query));
  VCP_CO_TRY_ASSIGN(const auto seconds, query.get(kAnnouncedFor));
  VCP_CO_TRY(check_declared(query, view.job->terms));
  const server::AnnounceFlClient command{
      .id = view.job->id, .client = client, .term = std::chrono::seconds(seconds)};
  VCP_CO_TRY_ASSIGN(const auto instructions,
                    co_await api.coordinator.send(command, token_of(request.principal)));
  co_return json_response(render_fl_instructions(instructions, client));
}

/// Returns the clients of a page, followed by at least one more if there is another page.
std::map<std::string, FlSite> visible_sites(State& api, const Request& request, const FlJobId& id,
                                            const Page& page) {
  if (const auto client = only_client(request.principal)) {
    auto found = api.views.fl_jobs.sites(id, *client, 1);
    return {*found.try_emplace(*client, FlSite{.client = *client}).first};
  }
  const std::string first = page.cursor.value_or("");
  auto sites = api.views.fl_jobs.sites(id, first, page.limit + 1);
  // A client that never announces itself and is always late is known only by its token.
  for (const std::string& client : fl_token_holders(api, id)) {
    if (client >= first) sites.try_emplace(client, FlSite{.client = client});
  }
  return sites;
}

Async<Handled> list_fl_clients(State& api, Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto view, find_fl_job(api, request));
  VCP_CO_TRY_ASSIGN(const auto page, page_of(query));
  if (view.job->terms.privacy) {
    co_return fail(Code::conflict, "a private job does not show who takes part");
  }
  const auto sites = visible_sites(api, request, view.job->id, page);
  // Fetch the job again, so that its commit covers these clients.
  VCP_CO_TRY_ASSIGN(const auto later, find_fl_job(api, request));
  VCP_CO_TRY(co_await api.coordinator.durable(later.commit));

  Pager pager(page.limit);
  auto site = sites.begin();
  for (; site != sites.end() && !pager.is_full(); ++site)
    pager.add(render_fl_site(site->second), {});
  if (site != sites.end()) pager.continue_at(site->first);
  co_return pager.response(request);
}

}  // namespace

void add_fl_client_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::training);
  endpoints.add(
      {.method = Method::post,
       .path = "/api/v1/fl/jobs/{id}/announce",
       .roles = kFlSites,
       .summary = "Announce that a client is available, and learn whether it should train",
       .detail = "Repeat this before `valid_sec` has passed, also while training. Otherwise "
                 "another client is drawn in this one's place.",
       .parameters = {kFlJobId, kClientId, kAnnouncedFor, kRecordPrivacy},
       .body = Body::ignored(),
       .success = {.schema = "FlInstructions"},
       .errors = {507},
       .handler = announce_fl_client});
  endpoints.add(
      {.method = Method::get,
       .path = "/api/v1/fl/jobs/{id}/clients",
       .roles = kFlReaders,
       .summary = "List a job's clients and how often each counted; 409 if the job is private",
       .detail = "A client sees only itself.",
       .parameters = {kFlJobId, kLimit, kCursor},
       .success = {.schema = "FlSiteList", .paged = true},
       .errors = {409},
       .handler = list_fl_clients});
  endpoints.define("FlSiteList", list_schema("FlSite"));
}

}  // namespace vcp::rest
