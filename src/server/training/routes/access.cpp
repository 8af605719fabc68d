// SPDX-License-Identifier: Apache-2.0
#include "access.hpp"

#include <algorithm>

#include "render.hpp"
#include "rest/authorization.hpp"
#include "rest/responses.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Request;
using server::FlJobView;

namespace {

/// Returns whether the node holds a lease on, or has finished, one of the job's current trainings.
bool takes_part(State& api, const server::FlJob& job, std::string_view node) {
  const auto is_node = [node](const NodeId& id) { return id.value == node; };
  return std::ranges::any_of(job.trainings, [&](const TaskId& id) {
    const auto task = api.views.tasks.find(id);
    if (!task || !*task) return false;
    return std::ranges::any_of((*task)->leases, is_node, &model::Lease::node) ||
           std::ranges::any_of((*task)->node_results, [&](const model::NodeResult& answer) {
             return is_node(answer.lease.node);
           });
  });
}

bool may_see(State& api, const http::Principal& who, const server::FlJob& job) {
  if (who.role == Role::node) return takes_part(api, job, who.subject);
  return can_see(who, job.owner) && (who.role != Role::fl_client || who.job == job.id.to_string());
}

}  // namespace

Result<FlJobView> find_fl_job(State& api, const Request& request) {
  const auto id = kFlJobId.in_path(request);
  if (!id) return not_found("FL job");
  auto job = api.views.fl_jobs.find(*id);
  if (!job || !may_see(api, request.principal, *job->job)) return not_found("FL job");
  return std::move(*job);
}

Async<Handled> show_fl_job(State& api, const Request& request, FlJobView& view) {
  if (!only_client(request.principal)) {
    api.views.fl_jobs.add_awaited(view, fl_token_holders(api, view.job->id));
  }
  VCP_CO_TRY(co_await api.coordinator.durable(view.commit));
  co_return json_response(render_fl_job(view, only_client(request.principal).has_value()));
}

Result<std::string> sender_of(const Request& request, const Query& query) {
  VCP_TRY(query.check());
  const http::Principal& who = request.principal;
  const bool bound = who.role == Role::fl_client || who.role == Role::node;
  const std::string_view client =
      query.find(kClientId.name)
          .value_or(bound ? std::string_view(who.subject) : std::string_view());
  if (bound && client != who.subject) {
    return fail(Code::forbidden, "this token is for another client");
  }
  if (who.role == Role::node) return server::client_of(NodeId{who.subject});
  return kClientId.parse(client);
}

std::optional<std::string> only_client(const http::Principal& who) {
  if (who.role != Role::fl_client) return std::nullopt;
  return who.subject;
}

server::FlRoster::Names fl_token_holders(State& api, const FlJobId& job) {
  server::FlRoster::Names holders;
  for (const auto& token : api.views.tokens.of_job(job)) holders.insert(token->fl->client);
  return holders;
}

}  // namespace vcp::rest
