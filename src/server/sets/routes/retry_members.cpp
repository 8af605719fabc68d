// SPDX-License-Identifier: Apache-2.0
#include "retry_members.hpp"

#include <optional>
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

bool is_retried(const model::Task& task, SetRetry kind) {
  return kind == SetRetry::dependent_stage ? scheduler::was_stopped_by_predecessor(task)
                                           : server::is_unsuccessful(task);
}

Async<Result<server::SubmitTask>> prepare_set_retry(State& api, http::Principal who,
                                                    const model::Task& task, SetRetry kind) {
  VCP_CO_TRY_ASSIGN(auto submission, co_await submission_of(api, task));
  if (kind != SetRetry::plain) {
    VCP_CO_TRY(server::follow_retries(api.views, submission.spec));
  }
  who.owner = task.spec->owner;
  auto prepared = prepare_now(api, who, submission);
  if (!prepared) prepared = co_await prepare(api, who, std::move(submission));
  if (*prepared) (*prepared)->replaced_status = task.status;
  co_return std::move(*prepared);
}

}  // namespace

Async<Result<>> retry_members(State& api, const http::Principal& who, model::SetId id,
                              SetRetry kind) {
  // Once this command is durable, so are the set's index entries for all tasks that ended earlier.
  const server::ReopenSet reopen{id};
  VCP_CO_TRY(co_await api.coordinator.send(reopen));
  RetrySetTasks::Replacements replacements;
  Result<> outcome;
  for (std::optional<std::uint32_t> next = 0; next;) {
    VCP_CO_TRY_ASSIGN(const server::SetPage page,
                      api.views.tasks.list_set(id, *next, std::nullopt, kRetriedTogether));
    next = page.next;
    RetrySetTasks command;
    for (const model::TaskPtr& task : page.tasks) {
      if (!is_retried(*task, kind)) continue;
      VCP_CO_TRY_ASSIGN(auto submit, co_await prepare_set_retry(api, who, *task, kind));
      command.tasks.push_back({.replaced = task->id, .submit = std::move(submit)});
    }
    if (command.tasks.empty()) continue;
    command.replacements = std::exchange(replacements, {});
    auto sent = co_await api.coordinator.send(std::move(command), token_of(who));
    if (sent) {
      replacements = std::move(*sent);
      continue;
    }
    outcome = std::unexpected(std::move(sent.error()));
    if (kind != SetRetry::dependent_stage || outcome.error().code != Code::invalid) break;
  }
  co_return outcome;
}

}  // namespace vcp::rest
