// SPDX-License-Identifier: Apache-2.0
#include "steps.hpp"

#include <optional>
#include <utility>

#include "gateway.hpp"
#include "rest/authorization.hpp"
#include "rest/idempotency.hpp"
#include "rest/responses.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Principal;

namespace {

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

Result<server::RetryProgress> read_retry_progress(const Query& query, Time now) {
  VCP_TRY_ASSIGN(const bool may_pause, query.get(kPartialRetry));
  VCP_TRY_ASSIGN(const auto cursor, query.get(kRetryCursor));
  server::RetryProgress progress(now, may_pause);
  if (cursor && !progress.continue_at(*cursor)) return bad_cursor("is not a cursor from a retry");
  return progress;
}

}  // namespace

Async<Handled> handle_retry_step(RetryState& api, http::Request& request, Query query,
                                 TakeRetryStep take) {
  VCP_CO_TRY_ASSIGN(const auto progress, read_retry_progress(query, api.now()));
  VCP_CO_TRY_ASSIGN(const bool warns_first, query.get(kWarnFirst));
  VCP_CO_TRY_ASSIGN(auto asked, read_retry_request(request.body));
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
  ClientGateway gateway(api, who);
  server::RetryStep step{.core = api,
                         .gateway = gateway,
                         .searches = api.searches,
                         .asked = std::move(asked),
                         .progress = progress,
                         .retained_tasks = api.limits.retained_tasks,
                         .warns_first = warns_first};
  VCP_CO_TRY_ASSIGN(auto body, co_await take(api, request, step));
  if (step.progress.is_paused()) co_return json_response(std::move(body));
  co_return co_await store_response(api, who, idempotency_key, std::move(body));
}

std::string next_cursor_of(const server::RetryStep& step) { return to_hex(step.progress.cursor()); }

}  // namespace vcp::rest
