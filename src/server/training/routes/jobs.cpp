// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <charconv>

#include "access.hpp"
#include "modules/routes/modules.hpp"
#include "render.hpp"
#include "rest/handlers.hpp"
#include "rest/responses.hpp"
#include "terms.hpp"
#include "training/commands.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Request;
using http::Role;
using server::FlJobView;
using server::FlRound;
using server::FlState;
using server::FlTerms;
using server::StoredResponse;

namespace {

std::optional<FlState> parse_state(std::string_view name) {
  for (const FlState state :
       {FlState::waiting, FlState::running, FlState::paused, FlState::completed}) {
    if (to_string(state) == name) return state;
  }
  return std::nullopt;
}

/// Sends a command for the job named in the path, and responds with the updated job.
template <server::Command Change>
Async<Handled> change_job(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto job, find_fl_job(api, request));
  const Change command{job.job->id};
  VCP_CO_TRY_ASSIGN(const auto changed, co_await api.coordinator().send(command));
  co_return json_response(render_fl_job(changed));
}

/// Returns whether the node holds a lease on, or has finished, one of the job's current trainings.
bool takes_part(State& api, const server::FlJob& job, std::string_view node) {
  const auto is_node = [node](const NodeId& id) { return id.value == node; };
  return std::ranges::any_of(job.trainings, [&](const TaskId& id) {
    const auto task = api.views().tasks.find(id);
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

/// Checks that nodes can train with the job's module, if it names one.
Async<Result<>> check_trainer(State& api, const std::string& owner, const FlTerms& terms) {
  if (!terms.trainer) co_return Result<>();
  if (!api.views().modules.find(owner, terms.trainer->module)) {
    co_return fail_field("/client/module_id", "there is no such module");
  }
  VCP_CO_TRY_ASSIGN(const auto info, co_await module_info(api, terms.trainer->module));
  if (info->abi == wasm::Abi::wasi_command) co_return Result<>();
  co_return fail_field("/client/module_id", "must be a wasi-command, because it reads files");
}

Async<Result<server::CreateFlJob>> prepare_fl_job(State& api, const std::string& owner,
                                                  json::Value body) {
  VCP_CO_TRY_ASSIGN(auto asked, parse_fl_job(body, api.services.limits));
  VCP_CO_TRY(co_await check_trainer(api, owner, asked.terms));
  co_return server::CreateFlJob{
      .owner = owner, .terms = std::move(asked.terms), .plan = std::move(asked.plan)};
}

StoredResponse render_new_job(const FlJobView& job) {
  return {.status = 201, .body = render_fl_job(job), .subject = job.job->id.to_string()};
}

/// Returns `open` if round `number` is still open, and otherwise reads the closed round from the
/// store. `view` must already be durable.
Result<FlRound> find_round(State& api, const FlJobView& view, std::optional<FlRound> open,
                           std::uint64_t number) {
  const server::FlJob& job = *view.job;
  const bool is_open = job.state == FlState::running || job.state == FlState::paused;
  if (is_open && number == job.round && open && open->round == number) return std::move(*open);
  VCP_TRY_ASSIGN(auto closed, api.services.fl_jobs.closed_round(job.id, number));
  if (!closed) return not_found("round");
  return std::move(*closed);
}

}  // namespace

Result<FlJobView> find_fl_job(State& api, const Request& request) {
  const auto id = FlJobId::parse(request.param("id"));
  if (!id) return not_found("FL job");
  auto job = api.services.fl_jobs.find(*id);
  if (!job || !may_see(api, request.principal, *job->job)) return not_found("FL job");
  return std::move(*job);
}

Result<std::uint64_t> fl_round_of(const Request& request) {
  const std::string_view text = request.param("n");
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{} || end != text.data() + text.size() || number == 0) {
    return not_found("round");
  }
  return number;
}

Async<Handled> post_fl_job(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto idempotency_key, idempotency_key_of(request));
  json::Document document;
  VCP_CO_TRY_ASSIGN(const auto body, document.parse(request.body));
  auto command = co_await prepare_fl_job(api, request.principal.owner, body);
  VCP_CO_TRY_ASSIGN(const auto created,
                    co_await api.coordinator().create(
                        command, render_new_job, token_of(request.principal), idempotency_key));
  co_return created_response(created, "/api/v1/fl/jobs/");
}

Async<Handled> list_fl_jobs(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto query, Query::parse(request, {"state", kLimitName, kCursorName}));
  VCP_CO_TRY_ASSIGN(const auto state, query.choice("state", parse_state));
  VCP_CO_TRY_ASSIGN(const auto asked, page_of(query));
  std::optional<FlJobId> before;
  if (asked.cursor) {
    before = FlJobId::parse(*asked.cursor);
    if (!before) co_return fail_field("?cursor", "is not a valid cursor");
  }
  auto jobs =
      api.services.fl_jobs.list(visible_owner(request.principal), state, before, asked.limit + 1);
  std::uint64_t newest = 0;
  for (const FlJobView& job : jobs) newest = std::max(newest, job.commit);
  VCP_CO_TRY(co_await api.coordinator().durable(newest));

  std::optional<std::string> next;
  if (jobs.size() > asked.limit) {
    jobs.pop_back();
    next = jobs.back().job->id.to_string();
  }
  std::string items;
  json::Writer writer(items);
  writer.begin_array();
  for (const FlJobView& job : jobs) {
    writer.raw(render_fl_job(job));
    if (items.size() < kPageBytes || &job == &jobs.back()) continue;
    next = job.job->id.to_string();
    break;
  }
  writer.end_array();
  co_return list_response(request, std::move(items), next);
}

Async<Handled> get_fl_job(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto job, find_fl_job(api, request));
  VCP_CO_TRY(co_await api.coordinator().durable(job.commit));
  co_return json_response(render_fl_job(job));
}

Async<Handled> delete_fl_job(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto job, find_fl_job(api, request));
  const server::DeleteFlJob command{job.job->id};
  VCP_CO_TRY(co_await api.coordinator().send(command));
  co_return no_content();
}

Async<Handled> pause_fl_job(State& api, Request& request) {
  return change_job<server::PauseFlJob>(api, request);
}

Async<Handled> resume_fl_job(State& api, Request& request) {
  return change_job<server::ResumeFlJob>(api, request);
}

Async<Handled> get_fl_round(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto number, fl_round_of(request));
  VCP_CO_TRY_ASSIGN(const auto job, find_fl_job(api, request));
  auto open = api.services.fl_jobs.open_round(job.job->id);
  // Fetch the job again after the open round, so that its commit covers that round too.
  const auto view = api.services.fl_jobs.find(job.job->id);
  if (!view) co_return not_found("FL job");
  VCP_CO_TRY(co_await api.coordinator().durable(view->commit));
  VCP_CO_TRY_ASSIGN(const auto round, find_round(api, *view, std::move(open), number));
  co_return json_response(render_fl_round(*view, round));
}

}  // namespace vcp::rest
