// SPDX-License-Identifier: Apache-2.0
#include <array>
#include <vector>

#include "content/routes/usage.hpp"
#include "demand.hpp"
#include "gauge_text.hpp"
#include "page.hpp"
#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/responses.hpp"
#include "tasks/routes/waiting.hpp"
#include "tasks/statistics.hpp"
#include "vcp/base/try.hpp"
#include "vcp/base/version.hpp"

namespace vcp::rest {

using http::Request;
using http::Response;
using server::History;

template <class Visitor>
void describe(Visitor& visit, const WitnessStatus& r) {
  visit(r.name, {.name = "name"});
  visit(r.up, {.name = "up", .help = "Whether it cosigned the last checkpoint that it was sent."});
  visit(r.alarm,
        {.name = "alarm",
         .help = "Whether it has reported a larger or different tree since the server started."});
  visit(r.cosigned_leaves,
        {.name = "cosigned_leaves", .help = "The size of the last tree that it cosigned."});
  visit(r.forgot, {.name = "forgot",
                   .help = "Whether it has reported a smaller tree than it had cosigned, since "
                           "the server started."});
}

namespace {

constexpr Roles kAllRoles{Role::admin, Role::submitter, Role::reader,
                          Role::join,  Role::node,      Role::fl_client};

constexpr Parameter kHistoryHours{
    "hours", param::Integer{.least = 1, .greatest = History::kHours, .fallback = 1},
    "How far to look back. A longer history has longer intervals."};

/// The response to a liveness or readiness probe.
struct ProbeResponse {
  std::string_view status = {};
};

template <class Visitor>
void describe(Visitor& visit, const ProbeResponse& r) {
  static constexpr std::array<std::string_view, 2> kStatuses{"ok", "ready"};
  visit(r.status, {.name = "status", .names = kStatuses});
}

struct HealthResponse {
  Time now = {};
  std::vector<WitnessStatus> witnesses = {};
  std::string authority = {};
};

template <class Visitor>
void describe(Visitor& visit, const HealthResponse& r) {
  visit(std::string_view("healthy"), {.name = "status"});
  visit(kVersion, {.name = "version", .example = R"("0.1.0")"});
  visit(r.now, {.name = "timestamp"});
  visit(r.witnesses, {.name = "witnesses",
                      .help = "The witnesses of the transparency log, if it has any.",
                      .empty = Empty::left_out});
  visit(r.authority, {.name = "authority",
                      .help = "The fingerprint of the mesh's own certificate authority, if the "
                              "server uses one.",
                      .empty = Empty::left_out});
}

/// The caller's role and owner.
struct WhoAmIResponse {
  const http::Principal& who;
  std::optional<Time> expires_at = {};
  bool ephemeral = false;
};

template <class Visitor>
void describe(Visitor& visit, const WhoAmIResponse& r) {
  visit(r.who.role, {.name = "role"});
  visit(r.who.owner, {.name = "owner", .schema = "Owner"});
  visit(r.who.token_id, {.name = "token_id", .help = "null if the request needed no token."});
  visit(r.expires_at, {.name = "expires_at"});
  visit(r.ephemeral, {.name = "ephemeral",
                      .help = "Present only if the token admits ephemeral nodes.",
                      .empty = Empty::left_out});
}

struct LeaderResponse {
  std::string url = {};
  Time since = {};
};

template <class Visitor>
void describe(Visitor& visit, const LeaderResponse& r) {
  visit(r.url, {.name = "url", .help = "Its setting `url`, or else its guess at its address."});
  visit(r.since, {.name = "since", .help = "When it started or took over."});
}

struct StatisticsResponse {
  const server::Statistics& now;
};

template <class Visitor>
void describe(Visitor& visit, const StatisticsResponse& r) {
  const auto& [active, ended] = r.now;
  const std::uint64_t running = active.running + active.verifying;
  visit(active.all_nodes(), {.name = "total_nodes"});
  visit(active.nodes[static_cast<std::size_t>(model::NodeStatus::online)],
        {.name = "healthy_nodes", .help = "Nodes that are online, including `paused_nodes`."});
  visit(active.pending + running + ended.completed + ended.failed + ended.cancelled,
        {.name = "total_tasks", .help = "Includes cancelled tasks."});
  visit(active.pending, {.name = "pending_tasks"});
  visit(running, {.name = "running_tasks"});
  visit(ended.completed, {.name = "completed_tasks"});
  visit(ended.failed, {.name = "failed_tasks"});
  visit(active.average_health(), {.name = "avg_health_score", .greatest = 100});
  visit(active.cores,
        {.name = "total_compute_capacity", .help = "Cores of all nodes that are not offline."});
  visit(active.on_probation, {.name = "nodes_on_probation"});
  visit(active.paused,
        {.name = "paused_nodes", .help = "Nodes that are online, but take no work for now."});
}

template <class Record>
Handled respond(const Record& body) {
  return json_response(protocol::to_json(body, Empty::written));
}

Handled get_liveness(State&, Request&) { return respond(ProbeResponse{.status = "ok"}); }

Handled get_readiness(State& api, Request&) {
  if (const Result<> writable = api.coordinator.can_write(); !writable) {
    return fail(Code::unavailable, writable.error().message);
  }
  if (api.draining()) return fail(Code::unavailable, "the server is shutting down");
  return respond(ProbeResponse{.status = "ready"});
}

Handled get_health(SystemState& api, Request&) {
  const std::optional<Authority> authority = api.authority();
  return respond(
      HealthResponse{.now = api.now(),
                     .witnesses = api.witnessing.status(),
                     .authority = authority ? authority->fingerprint.to_string() : std::string()});
}

Handled get_authority(State& api, Request&) {
  std::optional<Authority> authority = api.authority();
  if (!authority) {
    return fail(Code::not_found, "this server has no certificate authority of its own (auto_tls)");
  }
  return Response{.status = 200,
                  .content_type = "text/plain; charset=utf-8",
                  .body = std::move(authority->certificate)};
}

std::string waiting_metrics(const WaitingSummary& summary) {
  using Seconds = std::chrono::duration<double>;
  std::map<GaugeLabels, double> tasks;
  std::map<GaugeLabels, double> ages;
  for (const WaitingGroup& group : summary.groups) {
    const GaugeLabels labels{{"reason", std::string(to_string(group.reason))}};
    tasks[labels] = static_cast<double>(group.tasks);
    const Time since = std::min(group.oldest_since, summary.counted_at);
    ages[labels] = Seconds(summary.counted_at - since).count();
  }
  return gauge_text("vcp_tasks_waiting", "Pending tasks, by what they wait for", tasks) +
         gauge_text("vcp_tasks_waiting_oldest_age_seconds",
                    "How long the oldest task with this reason has been pending", ages) +
         gauge_text("vcp_tasks_waiting_counted_timestamp_seconds",
                    "Unix time at which the waiting tasks were counted",
                    Seconds(summary.counted_at.time_since_epoch()).count());
}

Async<Handled> get_metrics(SystemState& api, Request& request) {
  std::string text = api.metrics();
  text += gauge_text("vcp_writable", "Whether the coordinator can write; /readyz says why not",
                     api.coordinator.can_write().has_value() ? 1.0 : 0.0);
  append_usage_metrics(api, request.principal, text);
  const std::string demand = co_await demand_metrics(api);
  text += demand;
  // Like `vcp_tasks`, these totals name nobody, and a reader's token must be enough for alerts.
  const std::optional<std::string> all_owners;
  const auto waiting = co_await summarize_waiting(api, all_owners);
  if (waiting) text += waiting_metrics(*waiting);
  co_return Response{.status = 200,
                     .content_type = "text/plain; version=0.0.4; charset=utf-8",
                     .body = std::move(text)};
}

Handled get_openapi(SystemState& api, Request&) { return json_response(api.openapi); }

Handled get_docs(SystemState& api, Request&) { return html_response(api.docs); }

Handled get_whoami(State& api, Request& request) {
  const auto token = token_record(api, request.principal);
  return respond(WhoAmIResponse{.who = request.principal,
                                .expires_at = token ? token->expires_at : std::nullopt,
                                .ephemeral = token && token->ephemeral});
}

Handled get_leader(SystemState& api, Request&) {
  return respond(LeaderResponse{.url = public_url(api.url()), .since = api.started_at});
}

Async<Handled> get_statistics(SystemState& api, Request&) {
  const server::Statistics now = api.statistics.read();
  VCP_CO_TRY(co_await api.coordinator.durable_now());
  co_return respond(StatisticsResponse{.now = now});
}

Async<Handled> get_history(State& api, Request&, Query query) {
  VCP_CO_TRY_ASSIGN(const auto hours, query.get(kHistoryHours));
  const History::Series series = api.views.history.read(api.now(), hours);
  VCP_CO_TRY(co_await api.coordinator.durable_now());
  co_return respond(series);
}

}  // namespace

void add_system_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::system);
  endpoints.add({.method = Method::get,
                 .path = "/healthz",
                 .roles = kPublic,
                 .summary = "Whether the process is alive",
                 .success = {.schema = "Status"},
                 .handler = get_liveness});
  endpoints.add({.method = Method::get,
                 .path = "/readyz",
                 .roles = kPublic,
                 .summary = "Whether the server accepts work; if not, 503 says why",
                 .success = {.schema = "Status"},
                 .handler = get_readiness});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/health",
                 .roles = kPublic,
                 .summary = "Status, version, time, and the state of the log's witnesses",
                 .success = {.schema = "Health"},
                 .handler = get_health});
  endpoints.add({.method = Method::get,
                 .path = "/authority.pem",
                 .roles = kPublic,
                 .summary = "The certificate of the mesh's own authority, if the server uses one",
                 .success = {.media_type = kPlainText},
                 .errors = {404},
                 .handler = get_authority});
  endpoints.add({.method = Method::get,
                 .path = "/metrics",
                 .roles = kReaders,
                 .summary = "Metrics in Prometheus text format",
                 .success = {.media_type = kPlainText},
                 .handler = get_metrics});
  endpoints.add({.method = Method::get,
                 .path = "/openapi.json",
                 .roles = kPublic,
                 .summary = "This document",
                 .success = {.etag = true},
                 .handler = get_openapi});
  endpoints.add({.method = Method::get,
                 .path = "/docs",
                 .roles = kPublic,
                 .summary = "This reference as a web page",
                 .success = {.media_type = "text/html", .etag = true},
                 .handler = get_docs});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/cluster/stats",
                 .roles = kReaders,
                 .summary = "Node and task counts",
                 .success = {.schema = "Statistics"},
                 .handler = get_statistics});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/cluster/history",
                 .roles = kReaders,
                 .summary = "Task activity over the last hour, or up to a day",
                 .detail = "Covers all owners, and starts over when the server restarts. The last "
                           "interval is still in progress.",
                 .parameters = {kHistoryHours},
                 .lenient_query = true,
                 .success = {.schema = "History"},
                 .handler = get_history});
  endpoints.add(
      {.method = Method::get,
       .path = "/api/v1/cluster/leader",
       .roles = kReaders,
       .summary = "The coordinator that leads the mesh",
       .detail = "A coordinator that stands by returns 503, and names the leader in `detail`.",
       .success = {.schema = "Leader"},
       .handler = get_leader});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/whoami",
                 .roles = kAllRoles,
                 .summary = "The role and owner of your token",
                 .success = {.schema = "WhoAmI"},
                 .handler = get_whoami});

  endpoints.define("Status", response_schema("", ProbeResponse{}));
  endpoints.define("Health", response_schema("", HealthResponse{}));
  endpoints.define("WhoAmI", response_schema("", WhoAmIResponse{.who = {}}));
  endpoints.define("Leader", response_schema("", LeaderResponse{}));
  endpoints.define("Statistics", response_schema("", StatisticsResponse{.now = {}}));
  endpoints.define("History", response_schema("", History::Series{}));
}

}  // namespace vcp::rest
