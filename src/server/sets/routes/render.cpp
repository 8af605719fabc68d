// SPDX-License-Identifier: Apache-2.0
#include "render.hpp"

#include <vector>

#include "rest/openapi/member_schemas.hpp"
#include "tasks/routes/standing.hpp"

namespace vcp::rest {

namespace {

std::optional<std::uint32_t> unless_zero(std::uint32_t count) {
  return count > 0 ? std::optional(count) : std::nullopt;
}

template <class Visitor>
void describe_doubts(Visitor& visit, const server::SetDoubts& doubts) {
  visit(unless_zero(doubts.suspect),
        {.name = "suspect",
         .help = "How many rows are suspect. Only a summary, and a set that has ended and is read "
                 "by its id, have this and the next two members.",
         .empty = Empty::left_out});
  visit(unless_zero(doubts.suspect_inputs),
        {.name = "suspect_inputs",
         .help = "How many other rows have suspect inputs, or were cancelled because of a result "
                 "that is in doubt.",
         .empty = Empty::left_out});
  visit(doubts.origins, kSuspectSourcesField);
}

struct LevelCounts {
  const server::SetSummary& summary;
};

template <class Visitor>
void describe(Visitor& visit, const LevelCounts& r) {
  const auto count = [&r](log::Assurance level) {
    return r.summary.levels.at(std::to_underlying(level));
  };
  visit(count(log::Assurance::unchecked), {.name = "unchecked"});
  visit(count(log::Assurance::quorum), {.name = "quorum"});
  visit(count(log::Assurance::refereed), {.name = "refereed"});
  visit(count(log::Assurance::rechecked), {.name = "rechecked"});
  visit(count(log::Assurance::proof), {.name = "proof"});
}

struct ModeCount {
  std::string_view mode = {};
  std::uint32_t tasks = 0;
};

template <class Visitor>
void describe(Visitor& visit, const ModeCount& r) {
  visit(r.mode, {.name = "mode", .help = "A mode of verification, or `refereed`."});
  visit(r.tasks, {.name = "tasks"});
}

struct CauseCount {
  std::string_view cause = {};
  std::uint32_t tasks = 0;
};

template <class Visitor>
void describe(Visitor& visit, const CauseCount& r) {
  visit(r.cause, {.name = "cause", .help = "A failure's reason, or its cause if that says more."});
  visit(r.tasks, {.name = "tasks"});
}

template <class Count>
std::vector<Count> listed_counts(const std::map<std::string_view, std::uint32_t>& counts) {
  std::vector<Count> list;
  for (const auto& [name, tasks] : counts) list.push_back({name, tasks});
  return list;
}

struct SetSummaryResponse {
  const server::SetSummary& summary;
  const server::SetDoubts& doubts;
};

template <class Visitor>
void describe(Visitor& visit, const SetSummaryResponse& r) {
  const server::SetSummary& sum = r.summary;
  visit(LevelCounts{sum},
        {.name = "levels", .help = "The completed rows by `verification_level`."});
  visit(listed_counts<ModeCount>(sum.requested),
        {.name = "requested",
         .help = "All rows by the verification that they asked for.",
         .schema = "ModeCount"});
  describe_doubts(visit, r.doubts);
  visit(listed_counts<CauseCount>(sum.failures),
        {.name = "failures", .help = "The failed and cancelled rows.", .schema = "CauseCount"});
  visit(sum.reused, {.name = "reused"});
  visit(sum.repaired, {.name = "repaired", .help = "Rows whose result comes from a repair."});
  visit(sum.memory_refused, {.name = "memory_refused"});
  visit(sum.quorum_not_drawn, {.name = "quorum_not_drawn"});
  visit(sum.development_key, {.name = "unsafe_development_key"});
  visit(sum.disputed, {.name = "disputed", .help = "Rows with a disputed answer."});
  visit(sum.resumable, {.name = "resumable", .help = "Rows with a kept state."});
  visit(sum.attempts, {.name = "attempts"});
  visit(sum.gas_used, {.name = "gas_used",
                       .help = "Like the time, this counts one run of each row that was not "
                               "reused, and only the last segment of a row in segments."});
  visit(sum.execution_time_ms, {.name = "execution_time_ms"});
  visit(sum.first_waiting, {.name = "first_waiting",
                            .help = "A pending task, which can be asked why it waits.",
                            .empty = Empty::left_out,
                            .schema = "TaskId"});
}

}  // namespace

template <class Visitor>
void describe(Visitor& visit, const SetResponse& r) {
  const model::Set& set = r.set;
  // An estimate that depended on the time of the request would change the ETag every time.
  const auto left = set.time_left(set.updated_at);
  visit(set.id, {.name = "set_id"});
  visit(set.spec.name, {.name = "name"});
  visit(set.spec.owner, {.name = "owner", .schema = "Owner"});
  visit(
      set.status(),
      {.name = "status",
       .help = "`running` until every task has ended; `completed` only if all of them completed."});
  visit(set.created_at, {.name = "created_at"});
  visit(set.updated_at, {.name = "updated_at"});
  visit(set.spec.on_failure, {.name = "on_failure"});
  visit(
      set.spec.tasks,
      {.name = "tasks", .help = "How many tasks the set will have, or had when it was cancelled."});
  visit(set.submitted, {.name = "submitted"});
  visit(set.submitted - set.running - set.ended(), {.name = "pending"});
  visit(set.running, {.name = "running"});
  visit(set.completed, {.name = "completed"});
  visit(set.failed, {.name = "failed"});
  visit(set.cancelled, {.name = "cancelled"});
  visit(left ? std::optional(static_cast<double>(left->count()) / 1'000) : std::nullopt,
        {.name = "seconds_left",
         .help = "Estimated from the rate up to `updated_at`; null until a task has ended."});
  visit(set.given_up, {.name = "given_up",
                       .help = "Why the remaining tasks were cancelled, if they were.",
                       .empty = Empty::left_out});
  visit(set.spec.copies ? &set.copies_started : nullptr,
        {.name = "copies_started",
         .help = "Only with `copies`: how many copies of slow tasks were started.",
         .empty = Empty::left_out});
  visit(set.spec.copies ? &set.copies_won : nullptr,
        {.name = "copies_won",
         .help = "Only with `copies`: how many tasks got their result from their copies.",
         .empty = Empty::left_out});
  visit(unless_zero(set.never_submitted),
        {.name = "never_submitted",
         .help = "How many tasks were still missing when the set was stopped, if any. They are not "
                 "part of `tasks`. Such a set never becomes `completed`, even after a retry.",
         .empty = Empty::left_out});
  visit(unless_zero(set.repairing),
        {.name = "repairing",
         .help = "How many repairs are under way. Their rows keep their old results meanwhile.",
         .empty = Empty::left_out});
  visit(unless_zero(set.results_changed),
        {.name = "results_changed",
         .help = "How often a repair has given a row another result.",
         .empty = Empty::left_out});
  describe_doubts(visit, r.doubts);
  visit(r.next_cursor, kNextRetryCursor);
  visit(r.report, server::kRetryReportField);
  visit(r.repair, server::kRepairReportField);
}

std::string render_set(const SetResponse& response) {
  return protocol::to_json(response, Empty::written);
}

std::string render_set_summary(const server::SetSummary& summary, const server::SetDoubts& doubts) {
  return protocol::to_json(SetSummaryResponse{summary, doubts}, Empty::written);
}

void define_set_schemas(Endpoints& endpoints) {
  endpoints.define("Set", response_schema("", SetResponse{.set = {}}));
  endpoints.define("SetSummary", response_schema("", SetSummaryResponse{{}, {}}));
  endpoints.define("ModeCount", response_schema("", ModeCount{}));
  endpoints.define("CauseCount", response_schema("", CauseCount{}));
}

}  // namespace vcp::rest
