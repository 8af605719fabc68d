// SPDX-License-Identifier: Apache-2.0
#include "retry_members.hpp"

#include <optional>
#include <string>
#include <utility>

#include "rest/authorization.hpp"
#include "sets/commands.hpp"
#include "tasks/retries.hpp"
#include "tasks/routes/submission.hpp"
#include "vcp/base/try.hpp"
#include "vcp/scheduler/predecessors.hpp"

namespace vcp::rest {

using server::RetrySetTasks;

namespace {

constexpr std::size_t kRetriedTogether = 500;

/// Each task that resumes adds its list of checkpoints to the commit.
constexpr std::size_t kResumedTogether = 16;

bool is_retried(const model::Task& task, SetRetry kind) {
  return kind == SetRetry::dependent_stage ? scheduler::was_stopped_by_predecessor(task)
                                           : server::is_unsuccessful(task);
}

Async<Result<server::SubmitTask>> prepare_set_retry(State& api, http::Principal who,
                                                    const model::Task& task, SetRetry kind,
                                                    const RetryRequest& asked) {
  VCP_CO_TRY_ASSIGN(auto submission, co_await submission_of(api, task));
  VCP_CO_TRY(server::borrow_again(api.views, submission.spec));
  VCP_CO_TRY(kind == SetRetry::plain ? server::follow_siblings(api.views, submission.spec)
                                     : server::follow_retries(api.views, submission.spec));
  VCP_CO_TRY(asked.change(submission.spec));
  who.owner = task.spec->owner;
  auto prepared = prepare_now(api, who, submission);
  if (!prepared) prepared = co_await prepare(api, who, std::move(submission));
  if (*prepared) (*prepared)->replaced_status = task.status;
  co_return std::move(*prepared);
}

/// Returns the set once its index has the entries of all tasks that ended earlier, which is when a
/// command is durable. A set that was stopped during the retry stays stopped.
Async<Result<model::SetPtr>> open_for_retry(State& api, model::SetId id, bool is_continued) {
  const server::GetSet get{id};
  if (is_continued) co_return co_await api.coordinator.send(get);
  const server::ReopenSet reopen{id};
  co_return co_await api.coordinator.send(reopen);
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

Async<Result<>> retry_members(State& api, const http::Principal& who, model::SetId id,
                              SetRetry kind, const RetryRequest& asked, RetryProgress& progress) {
  VCP_CO_TRY_ASSIGN(const auto set, co_await open_for_retry(api, id, progress.is_continued()));
  if (set->failed + set->cancelled == 0) co_return Result<>();
  RetrySetTasks::Replacements replacements;
  Result<> outcome;
  bool has_begun = progress.is_continued();
  const std::size_t together = asked.resumes() ? kResumedTogether : kRetriedTogether;
  for (std::optional<std::uint32_t> next = progress.first_index(id); next;) {
    const std::uint32_t first = *next;
    VCP_CO_TRY_ASSIGN(const server::SetPage page,
                      api.views.tasks.list_set(id, first, std::nullopt, together));
    next = page.next;
    RetrySetTasks command;
    for (const model::TaskPtr& task : page.tasks) {
      if (!is_retried(*task, kind) || progress.is_new(*task)) continue;
      auto submit = co_await prepare_set_retry(api, who, *task, kind, asked);
      if (!submit) co_return stopped_retry(submit.error(), has_begun, first);
      auto start = co_await asked.find_start(api, task, submit->spec);
      if (!start) co_return stopped_retry(start.error(), has_begun, first);
      command.tasks.push_back(
          {.replaced = task->id, .submit = std::move(*submit), .start = std::move(*start)});
    }
    if (command.tasks.empty()) continue;
    has_begun = true;
    command.replacements = std::exchange(replacements, {});
    auto sent = co_await api.coordinator.send(std::move(command), token_of(who));
    if (sent) {
      replacements = std::move(*sent);
      continue;
    }
    if (outcome) progress.stop_at(id, first);
    outcome = std::unexpected(std::move(sent.error()));
    if (kind != SetRetry::dependent_stage || outcome.error().code != Code::invalid) break;
  }
  co_return outcome;
}

}  // namespace vcp::rest
