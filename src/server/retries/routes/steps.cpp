// SPDX-License-Identifier: Apache-2.0
#include "steps.hpp"

#include <optional>
#include <utility>

#include "rest/authorization.hpp"
#include "rest/idempotency.hpp"
#include "rest/responses.hpp"
#include "sets/routes/sets.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Principal;

namespace {

constexpr std::size_t kStagesPage = 1'000;

/// Enough commit cycles to cancel two sets of the greatest size.
constexpr int kMaxCancellingCycles = 2'000;

/// Renders the same response whatever the command yields.
struct FixedRenderer {
  std::string body;

  server::StoredResponse operator()(bool /*outcome*/) const {
    return {.status = 200, .body = body, .subject = {}};
  }
};

/// Returns the stored response for the idempotency key. If there is none, stores and returns
/// `body`, or fails with `not_found` if that is empty.
Async<Handled> store_response(State& api, const Principal& who,
                              const std::optional<server::IdempotencyKey>& idempotency_key,
                              std::string body) {
  Result<server::AwaitDurability> no_change = not_found("response");
  if (!body.empty()) no_change = server::AwaitDurability{};
  const FixedRenderer render{.body = std::move(body)};
  VCP_CO_TRY_ASSIGN(auto created, co_await api.coordinator.create(no_change, render, token_of(who),
                                                                  idempotency_key));
  co_return created_response(std::move(created), "");
}

/// Visits the tasks from the newest one back to `oldest` at least.
Async<Result<>> for_each_task(State& api, const server::TaskFilter& filter, model::WorkId oldest,
                              const RowVisitor& visit) {
  std::optional<TaskId> before;
  const auto read_page = [&]() -> Result<bool> {
    VCP_TRY_ASSIGN(const auto page, api.views.tasks.list(filter, before, kStagesPage));
    for (const model::TaskPtr& task : page.tasks) VCP_TRY(visit(task));
    before = page.next;
    return true;
  };
  do {
    VCP_CO_TRY(co_await api.pools.slow.run(read_page));
  } while (before && before->bytes > oldest.bytes);
  co_return Result<>();
}

}  // namespace

Async<Handled> handle_retry_step(State& api, http::Request& request, Query query,
                                 TakeRetryStep take) {
  VCP_CO_TRY_ASSIGN(const auto progress, RetryProgress::read(query, api.now()));
  VCP_CO_TRY_ASSIGN(auto asked, RetryRequest::read(request.body));
  const Principal& who = request.principal;
  VCP_CO_TRY_ASSIGN(const auto idempotency_key, idempotency_key_of(request));
  std::optional<InFlightKeys::Hold> key;
  if (idempotency_key) {
    VCP_CO_TRY_ASSIGN(auto held, api.keys.hold(*idempotency_key));
    key.emplace(std::move(held));
    // A retry spans many commit cycles, so look for a stored response first and store ours last.
    Handled earlier = co_await store_response(api, who, idempotency_key, std::string());
    if (earlier || earlier.error().code != Code::not_found) co_return earlier;
  }
  RetryStep step{.request = request, .asked = std::move(asked), .progress = progress};
  VCP_CO_TRY_ASSIGN(auto body, co_await take(api, step));
  if (!step.is_last) co_return json_response(std::move(body));
  co_return co_await store_response(api, who, idempotency_key, std::move(body));
}

Async<Result<>> await_cancellations(State& api) {
  const server::IsCancelling command{};
  for (int cycle = 0; cycle < kMaxCancellingCycles; ++cycle) {
    VCP_CO_TRY_ASSIGN(const bool is_busy, co_await api.coordinator.send(command));
    if (!is_busy) break;
  }
  co_return Result<>();
}

Async<Result<>> find_stopped_stages(State& api, const std::string& owner,
                                    server::StoppedStages& stopped) {
  const server::TaskFilter cancelled{.owner = owner, .status = model::TaskStatus::cancelled};
  const RowVisitor add = [&](const model::TaskPtr& task) { return stopped.add(*task); };
  const model::WorkId oldest;
  co_return co_await for_each_task(api, cancelled, oldest, add);
}

Async<Result<std::vector<server::Stage>>> find_reading_stages(State& api, const std::string& owner,
                                                              server::Stage first) {
  server::ReadingStages stages(api.views);
  const server::TaskFilter owned{.owner = owner};
  const RowVisitor add = [&](const model::TaskPtr& task) { return stages.add(*task); };
  VCP_CO_TRY_ASSIGN(const auto submitted, stages.submitted_stage(first.id));
  VCP_CO_TRY(co_await for_each_task(api, owned, submitted.id, add));
  co_return stages.from(first);
}

}  // namespace vcp::rest
