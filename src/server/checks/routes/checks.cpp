// SPDX-License-Identifier: Apache-2.0
// Orders, shows and cancels the checks of sets and tasks.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "checks/later_checks.hpp"
#include "checks/report.hpp"
#include "rest/authorization.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/request_body.hpp"
#include "rest/responses.hpp"
#include "retries/attempts.hpp"
#include "retries/routes/request.hpp"
#include "sets/routes/sets.hpp"
#include "tasks/routes/tasks.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Request;
using server::Check;
using server::CheckOptions;
using server::CheckProgress;

namespace {

struct CheckResponse {
  const CheckProgress& progress;
};

template <class Visitor>
void describe(Visitor& visit, const CheckResponse& r) {
  const Check& check = r.progress.check;
  describe(visit, check.stage);
  visit(check.status, {.name = "status"});
  visit(verdict_of(check), {.name = "verdict",
                            .help = "Null while it runs. `unfinished`: no row is wrong, but some "
                                    "were not compared, or had not ended."});
  visit(summary_of(check), {.name = "summary", .help = "The outcome in sentences."});
  visit(check.created_at, {.name = "created_at"});
  visit(check.ended_at, {.name = "ended_at"});
  describe(visit, check.options);
  describe(visit, check.counts);
  visit(max_wrong_of(check), {.name = "max_wrong",
                              .help = "For a sample that is all right: with 95 % confidence, at "
                                      "most this many of `rows` are wrong.",
                              .empty = Empty::left_out});
  visit(check.findings, {.name = "findings",
                         .help = "Up to 100 rows that are wrong or were not compared.",
                         .schema = "CheckFinding"});
  visit(check.sources, {.name = "sources",
                        .help = "The stages whose files the rows read. They need their own checks.",
                        .schema = "Stage"});
  visit(r.progress.is_yielding,
        {.name = "is_yielding",
         .help = "Whether it waits, because the coordinator is busy verifying other tasks."});
}

Handled respond(const CheckProgress& progress) {
  return json_response(protocol::to_json(CheckResponse{progress}, Empty::written));
}

/// The set or the task that a request names.
struct Subject {
  server::Stage stage;
  std::string owner;
  model::TaskPtr task = {};
  model::SetPtr set = {};
};

Result<Subject> named_set(State& api, const Request& request) {
  VCP_TRY_ASSIGN(const auto set, find_set(api, request));
  return Subject{{.id = {set->id.bytes}, .is_set = true}, set->spec.owner, nullptr, set};
}

Result<Subject> named_task(State& api, const Request& request) {
  VCP_TRY_ASSIGN(const auto task, find_task(api, request));
  return Subject{{.id = {task->id.bytes}}, task->spec->owner, task};
}

Result<CheckOptions> read_options(const Request& request, const Subject& subject) {
  if (request.body.empty()) return CheckOptions();
  VCP_TRY_ASSIGN(auto options, read_body<CheckOptions>(request.body));
  if (!subject.set && options != CheckOptions()) {
    return fail(Code::invalid, "only the check of a set can choose rows");
  }
  if (!options.indexes) return options;
  std::ranges::sort(*options.indexes);
  VCP_TRY(check_chosen_indexes(*options.indexes, *subject.set));
  return options;
}

/// Returns the task with the subject's only result, or null for a set of rows. A run in segments
/// has only one, whichever of its segments is named.
Result<model::TaskPtr> only_result_of(const server::Views& views, const Subject& subject) {
  if (subject.set) return server::last_segment_of(views, *subject.set);
  model::TaskPtr task = subject.task;
  while (task && task->next) {
    VCP_TRY_ASSIGN(task, views.tasks.find(*task->next));
  }
  if (!task) return fail(Code::conflict, "a later segment of its run has been deleted");
  if (task->status == model::TaskStatus::completed) return task;
  return fail(Code::conflict, "only a completed task can be checked, and task " +
                                  task->id.to_string() + " is " +
                                  std::string(to_string(task->status)) +
                                  (is_final(task->status) ? "; a retry runs it again" : ""));
}

Async<Result<server::DrawnCheck>> draw_rows(State& api, const Subject& subject,
                                            const CheckOptions& options) {
  server::RowDraw draw(api.views, api.random,
                       {.stage = subject.stage, .owner = subject.owner, .options = options});
  const auto add_only_result = [&]() -> Result<bool> {
    VCP_TRY_ASSIGN(const auto only, only_result_of(api.views, subject));
    if (only) draw.add(*only);
    return only != nullptr;
  };
  VCP_CO_TRY_ASSIGN(const bool has_one_result, co_await api.pools.quick.run(add_only_result));
  const RowVisitor add = [&draw](const model::TaskPtr& row) {
    draw.add(*row);
    return Result<>();
  };
  if (!has_one_result) VCP_CO_TRY(co_await for_each_row(api, subject.set->id, add));
  co_return std::move(draw).finish();
}

Async<Handled> begin_check(State& api, Request& request, Result<Subject> named) {
  VCP_CO_TRY_ASSIGN(const Subject subject, std::move(named));
  VCP_CO_TRY_ASSIGN(const CheckOptions options, read_options(request, subject));
  const server::FindRunningCheck find{subject.stage.id};
  VCP_CO_TRY_ASSIGN(const auto running, co_await api.coordinator.send(find));
  if (running) {
    VCP_CO_TRY(server::check_is_same(running->check, options));
    co_return respond(*running);
  }
  VCP_CO_TRY_ASSIGN(auto drawn, co_await draw_rows(api, subject, options));
  server::BeginCheck begin{std::move(drawn)};
  VCP_CO_TRY_ASSIGN(const auto begun,
                    co_await api.coordinator.send(std::move(begin), token_of(request.principal)));
  co_return respond(begun);
}

/// Leaves the awaiting to `begin_check`, because GCC 16 refuses VCP_CO_TRY in a template if the
/// awaited expression does not depend on a template parameter.
template <auto find_subject>
Async<Handled> post_check(State& api, Request& request) {
  return begin_check(api, request, find_subject(api, request));
}

/// Sends a command that concerns a running check, and responds with the stored one if there is
/// none.
template <auto find_subject, class Command>
Async<Handled> show_after(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const Subject subject, find_subject(api, request));
  const Command command{subject.stage.id};
  VCP_CO_TRY_ASSIGN(const auto running, co_await api.coordinator.send(command));
  if (running) co_return respond(*running);
  const auto read = [&] { return server::read_check(api.views.store, subject.stage.id); };
  VCP_CO_TRY_ASSIGN(auto stored, co_await api.pools.quick.run(read));
  const CheckProgress ended{std::move(stored)};
  co_return respond(ended);
}

}  // namespace

void add_check_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::tasks);
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/tasks/{id}/check",
                 .roles = kSubmitters,
                 .summary = "Make the coordinator run a completed task again, and compare",
                 .detail = "A difference catches the node. While the check runs, the same request "
                           "returns it. 409 if the task has not completed.",
                 .parameters = {kTaskId},
                 .body = Body::ignored(),
                 .success = {.schema = "Check"},
                 .errors = {409, 422},
                 .handler = post_check<named_task>});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/tasks/{id}/check",
                 .roles = kReaders,
                 .summary = "The latest check of a task",
                 .parameters = {kTaskId},
                 .success = {.schema = "Check"},
                 .handler = show_after<named_task, server::FindRunningCheck>});
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/tasks/{id}/check/cancel",
                 .roles = kSubmitters,
                 .summary = "Cancel the check of a task",
                 .parameters = {kTaskId},
                 .body = Body::ignored(),
                 .success = {.schema = "Check"},
                 .handler = show_after<named_task, server::CancelCheck>});
  endpoints.use_tag(Tag::sets);
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/sets/{id}/check",
                 .roles = kSubmitters,
                 .summary = "Make the coordinator run completed rows again, and compare",
                 .detail = "It draws from the rows that it has not run yet. A difference catches "
                           "the node. While the check runs, the same request returns it, and one "
                           "with other options gets 409.",
                 .parameters = {kSetId},
                 .body = Body::optional_json("CheckOptions"),
                 .success = {.schema = "Check"},
                 .errors = {409, 422},
                 .handler = post_check<named_set>});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/sets/{id}/check",
                 .roles = kReaders,
                 .summary = "The latest check of a set",
                 .parameters = {kSetId},
                 .success = {.schema = "Check"},
                 .handler = show_after<named_set, server::FindRunningCheck>});
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/sets/{id}/check/cancel",
                 .roles = kSubmitters,
                 .summary = "Cancel the check of a set; what it has found so far stands",
                 .parameters = {kSetId},
                 .body = Body::ignored(),
                 .success = {.schema = "Check"},
                 .handler = show_after<named_set, server::CancelCheck>});

  endpoints.define("Check", response_schema("", CheckResponse{CheckProgress{}}));
  endpoints.define("CheckFinding", response_schema("", server::CheckFinding{}));
  endpoints.define(
      "CheckOptions",
      request_schema("Without any of them, all completed rows are checked.", CheckOptions{}));
}

}  // namespace vcp::rest
