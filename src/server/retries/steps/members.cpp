// SPDX-License-Identifier: Apache-2.0
#include "members.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "retries/stages.hpp"
#include "task.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

/// Each task that resumes adds its list of checkpoints to the commit.
constexpr std::size_t kResumedTogether = 16;

/// The rows of one page that are due for a retry.
struct PlannedRows {
  struct Row {
    model::TaskPtr ended;
    Result<model::TaskSpec> spec;
  };

  std::vector<Row> rows = {};
  std::optional<std::uint32_t> next = {};
};

/// Plans the retries of the page that begins at `first`. Blocks on disk I/O.
Result<PlannedRows> plan_rows(const RetryStep& step, const model::SetPosition& first, SetRetry kind,
                              const RetryOptions& options, const RetryProgress& progress) {
  const Views& views = step.core.views;
  const RetryScope scope{.in_set = true, .follows_retries = kind != SetRetry::plain};
  const bool is_after_repair = kind == SetRetry::dependent_of_repair;
  const std::size_t together = options.resume ? kResumedTogether : step.rows_per_commit;
  VCP_TRY_ASSIGN(const SetPage page, views.tasks.list_set(first.set, first.index, {}, together));
  PlannedRows planned{.next = page.next};
  for (const model::TaskPtr& task : page.tasks) {
    VCP_TRY_ASSIGN(const bool is_open, awaits_retry(views, *task));
    if (!is_open || progress.is_new(*task) || !options.selects(*task)) continue;
    if (is_dependent(kind) && !was_stopped_upstream(*task, is_after_repair)) continue;
    planned.rows.push_back({.ended = task, .spec = plan_retry(views, *task, options, scope)});
  }
  return planned;
}

/// Returns the set once its index has the entries of all tasks that ended earlier, which is when a
/// command is durable. A set that was stopped during the retry stays stopped.
Async<Result<model::SetPtr>> open_for_retry(const Core& core, model::SetId id, bool is_continued) {
  const ReopenSet reopen{id};
  if (!is_continued) co_return co_await core.coordinator.send(reopen);
  const AwaitDurability earlier_endings{};
  VCP_CO_TRY(co_await core.coordinator.send(earlier_endings));
  model::SetPtr set = core.views.sets.find(id);
  if (!set) co_return not_found("set");
  co_return set;
}

/// Adds to an error how far the retry has come, because earlier pages stay committed.
std::unexpected<Error> stopped_retry(Error error, bool has_begun, std::uint32_t index) {
  error.message += has_begun ? "; the retry stopped partway: the tasks that it submitted keep "
                               "running, but those from index " +
                                   std::to_string(index) + " on still need a retry"
                             : "; no task of the set was retried";
  return std::unexpected(std::move(error));
}

}  // namespace

Async<Result<>> retry_members(const RetryStep& step, model::SetId id, SetRetry kind,
                              const RetryRequest& asked, RetryProgress& progress) {
  const Core& core = step.core;
  VCP_CO_TRY_ASSIGN(const auto set, co_await open_for_retry(core, id, progress.is_continued()));
  if (set->failed + set->cancelled == 0) co_return Result<>();
  RetryTasks::Replacements replacements;
  Result<> outcome;
  bool has_begun = progress.is_continued();
  for (std::optional<std::uint32_t> next = progress.first_index(id); next;) {
    const model::SetPosition first{.set = id, .index = *next};
    const auto plan = [&] { return plan_rows(step, first, kind, asked.options, progress); };
    VCP_CO_TRY_ASSIGN(PlannedRows page, co_await core.pools.quick.carry_on(plan));
    next = page.next;
    RetryTasks command;
    for (PlannedRows::Row& row : page.rows) {
      auto retry =
          co_await prepare_planned_retry(core, step.gateway, asked, row.ended, std::move(row.spec));
      if (!retry) co_return stopped_retry(retry.error(), has_begun, first.index);
      command.tasks.push_back(std::move(*retry));
    }
    if (command.tasks.empty()) continue;
    has_begun = true;
    command.replacements = std::exchange(replacements, {});
    VCP_CO_TRY_ASSIGN(auto sent,
                      co_await core.coordinator.send(std::move(command), step.gateway.token()));
    replacements = std::move(sent.replacements);
    if (!sent.refusal) continue;
    if (outcome) progress.stop_at(id, first.index);
    outcome = std::unexpected(std::move(*sent.refusal));
    if (!is_dependent(kind) || outcome.error().code != Code::invalid) break;
  }
  co_return outcome;
}

Async<Result<>> retry_set_alone(RetryStep& step, model::SetId id) {
  VCP_CO_TRY_ASSIGN(const auto hold, step.gateway.hold_set(id));
  Result<> retried = co_await retry_members(step, id, SetRetry::plain, step.asked, step.progress);
  if (retried || !step.progress.pauses_at(retried.error())) co_return retried;
  step.progress.pause();
  co_return Result<>();
}

}  // namespace vcp::server
