// SPDX-License-Identifier: Apache-2.0
#include "members.hpp"

#include <optional>
#include <string>
#include <utility>

#include "rest/authorization.hpp"
#include "retries/stages.hpp"
#include "sets/commands.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using server::RetryTasks;

namespace {

constexpr std::size_t kRetriedTogether = 500;

/// Each task that resumes adds its list of checkpoints to the commit.
constexpr std::size_t kResumedTogether = 16;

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
  const server::RetryScope scope{.in_set = true, .follows_retries = kind != SetRetry::plain};
  const bool is_after_repair = kind == SetRetry::dependent_of_repair;
  RetryTasks::Replacements replacements;
  Result<> outcome;
  bool has_begun = progress.is_continued();
  const std::size_t together = asked.options().resume ? kResumedTogether : kRetriedTogether;
  for (std::optional<std::uint32_t> next = progress.first_index(id); next;) {
    const std::uint32_t first = *next;
    VCP_CO_TRY_ASSIGN(const server::SetPage page,
                      api.views.tasks.list_set(id, first, std::nullopt, together));
    next = page.next;
    RetryTasks command;
    for (const model::TaskPtr& task : page.tasks) {
      VCP_CO_TRY_ASSIGN(const bool is_open, server::awaits_retry(api.views, *task));
      if (!is_open || progress.is_new(*task) || !asked.options().selects(*task)) continue;
      if (is_dependent(kind) && !server::was_stopped_upstream(*task, is_after_repair)) continue;
      auto retry = co_await asked.prepare(api, who, task, scope);
      if (!retry) co_return stopped_retry(retry.error(), has_begun, first);
      command.tasks.push_back(std::move(*retry));
    }
    if (command.tasks.empty()) continue;
    has_begun = true;
    command.replacements = std::exchange(replacements, {});
    VCP_CO_TRY_ASSIGN(auto sent, co_await api.coordinator.send(std::move(command), token_of(who)));
    replacements = std::move(sent.replacements);
    if (!sent.refusal) continue;
    if (outcome) progress.stop_at(id, first);
    outcome = std::unexpected(std::move(*sent.refusal));
    if (!is_dependent(kind) || outcome.error().code != Code::invalid) break;
  }
  co_return outcome;
}

}  // namespace vcp::rest
