// SPDX-License-Identifier: Apache-2.0
// Shows the attempts of a task with their logs.
#include "attempts/timeline.hpp"

#include <array>
#include <utility>

#include "rest/endpoint.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/responses.hpp"
#include "tasks/routes/tasks.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/replication.hpp"

namespace vcp::rest {

namespace {

/// A response stops including logs at this size, since a gang can have a thousand.
constexpr std::size_t kMaxTimelineLogBytes = 4 << 20;

constexpr Parameter kWithLogs{"logs", param::Flag{.fallback = true},
                              "Whether to include the logs."};
constexpr Parameter kLogOfAttempt{"attempt", param::Integer{.least = 1, .greatest = UINT32_MAX},
                                  "Include only the log of the attempt with this number."};

constexpr std::array<std::string_view, 3> kAttemptPurposes{"run", "copy", "audit"};
constexpr std::array<std::string_view, 2> kLogShorteners{"limit", "quota"};
constexpr std::array<std::string_view, 2> kCoordinatorRuns{"audit", "check"};

struct TimelineAttemptResponse {
  std::uint64_t number = 0;
  server::TimelineEntry entry = {};
  model::AttemptLog log = {};  ///< without its text unless `shows_log`
  std::uint64_t log_bytes = 0;
  bool shows_log = false;
};

std::string_view purpose_of_lease(const model::Lease* lease) {
  if (lease != nullptr && lease->audit) return "audit";
  return lease != nullptr && lease->copy ? "copy" : "run";
}

std::string_view shortener_of(const model::AttemptLog& log) {
  if (log.hit_quota) return "quota";
  return log.hit_limit ? "limit" : "";
}

template <class Visitor>
void describe(Visitor& visit, const TimelineAttemptResponse& r) {
  const model::Lease* const lease = r.entry.lease;
  const model::NodeResult* const answer = r.entry.answer;
  visit(r.number, {.name = "number", .least = 1});
  visit(r.entry.epoch, {.name = "epoch"});
  visit(r.entry.node, {.name = "node_id", .schema = "NodeId"});
  visit(lease ? &lease->rank : nullptr, {.name = "rank"});
  visit(purpose_of_lease(lease), {.name = "purpose", .names = kAttemptPurposes});
  visit(lease ? &lease->granted_at : nullptr, {.name = "started_at"});
  visit(r.entry.ended_at,
        {.name = "ended_at", .help = "Null while it runs, or if an older release stored it."});
  visit(r.entry.outcome, {.name = "outcome", .help = "Null while it runs."});
  visit(r.entry.detail, {.name = "detail"});
  visit(answer ? &answer->judgement : nullptr,
        {.name = "judgement", .help = "Null if the attempt left no result."});
  visit(answer ? &answer->result->exit_code : nullptr, {.name = "exit_code"});
  visit(answer ? &answer->result->gas_used : nullptr, {.name = "gas_used"});
  visit(r.log_bytes, {.name = "log_bytes", .help = "The size of the log that is kept."});
  visit(r.shows_log ? &r.log.text : nullptr,
        {.name = "log",
         .help = "Standard error. Left out once the response has 4 MiB of logs; see `attempt`.",
         .empty = Empty::left_out});
  visit(r.log.cut, {.name = "log_cut",
                    .help = "Where the middle of `log` is missing.",
                    .empty = Empty::left_out});
  visit(r.log.is_partial,
        {.name = "log_partial",
         .help = "Whether the end may be missing, because the node has not reported the run."});
  visit(shortener_of(r.log),
        {.name = "log_shortened_by",
         .help = "`limit`: a task keeps 256 KiB of logs from attempts without a result. `quota`: "
                 "the owner had no more room.",
         .names = kLogShorteners,
         .empty = Empty::left_out});
}

struct TimelineResponse {
  const model::Task& task;
  std::vector<TimelineAttemptResponse> attempts = {};
  std::uint64_t omitted = 0;
};

/// Returns why the coordinator ran the task itself, or "" if it did not or must not say yet.
std::string_view coordinator_run_of(const model::Task& task) {
  if (!is_final(task.status) || task.reused) return "";
  if (task.stretches) {
    const model::CheckRecord& checks = task.stretches->verified.checks;
    if (checks.rerun.empty()) return "";
    return checks.audits > 0 && checks.disputes == 0 ? "audit" : "check";
  }
  if (!task.checks.is_confirmed_by_rerun() && task.coordinator_runs->empty()) return "";
  return task.checks.audit() == model::Audit::coordinator ? "audit" : "check";
}

template <class Visitor>
void describe(Visitor& visit, const TimelineResponse& r) {
  const model::Task& task = r.task;
  visit(task.id, {.name = "task_id", .schema = "TaskId"});
  visit(task.status, {.name = "status", .schema = "TaskStatus"});
  visit(task.created_at, {.name = "created_at"});
  visit(is_final(task.status) ? &task.updated_at : nullptr, {.name = "ended_at"});
  visit(model::replication_of(task).anonymous,
        {.name = "anonymous", .help = "Whether it is a training that shows no attempts."});
  visit(r.omitted, {.name = "attempts_omitted", .help = "The leases that are not on record."});
  visit(coordinator_run_of(task),
        {.name = "coordinator_run",
         .help = "Why the coordinator ran the task too. Absent until the task has ended.",
         .names = kCoordinatorRuns,
         .empty = Empty::left_out});
  visit(task.later_check, {.name = "later_check",
                           .help = "The coordinator's latest run since the task completed.",
                           .empty = Empty::left_out,
                           .schema = "LaterCheck"});
  visit(r.attempts, {.name = "attempts",
                     .help = "In the order in which they began. Audits are left out until the "
                             "task has ended.",
                     .schema = "TimelineAttempt"});
}

/// Renders a timeline. `only` is the number of the attempt whose log is wanted, or 0 for all.
std::string render_timeline(const model::Task& task, bool with_logs, std::uint64_t only) {
  const server::Timeline timeline = server::timeline_of(task);
  TimelineResponse response{.task = task, .omitted = timeline.omitted};
  std::size_t shown_bytes = 0;
  for (const server::TimelineEntry& entry : timeline.attempts) {
    TimelineAttemptResponse attempt{
        .number = response.attempts.size() + 1, .entry = entry, .log = server::log_of(task, entry)};
    attempt.log_bytes = attempt.log.text.size();
    attempt.shows_log =
        with_logs && (only == 0 || only == attempt.number) && shown_bytes < kMaxTimelineLogBytes;
    if (!attempt.shows_log) std::string().swap(attempt.log.text);
    shown_bytes += attempt.log.text.size();
    response.attempts.push_back(std::move(attempt));
  }
  return protocol::to_json(response, Empty::written);
}

Async<Handled> get_timeline(State& api, http::Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto task, find_task(api, request));
  VCP_CO_TRY_ASSIGN(const bool with_logs, query.get(kWithLogs));
  VCP_CO_TRY_ASSIGN(const auto only, query.get(kLogOfAttempt));
  VCP_CO_TRY(co_await api.coordinator.durable(task->commit));
  co_return json_response(render_timeline(*task, with_logs, only));
}

}  // namespace

void add_timeline_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::tasks);
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/tasks/{id}/timeline",
                 .roles = kReaders,
                 .summary = "Each attempt of a task, with its node, times, outcome and log",
                 .parameters = {kTaskId, kWithLogs, kLogOfAttempt},
                 .success = {.schema = "TaskTimeline", .etag = true},
                 .handler = get_timeline});

  model::Task task;
  task.spec = std::make_shared<const model::TaskSpec>();
  endpoints.define("TaskTimeline", response_schema("", TimelineResponse{.task = task}));
  endpoints.define("LaterCheck", response_schema("", model::LaterCheck{}));
  endpoints.define("TimelineAttempt", response_schema("", TimelineAttemptResponse{}));
}

}  // namespace vcp::rest
