// SPDX-License-Identifier: Apache-2.0
#include <optional>
#include <string>
#include <utility>

#include "rest/authorization.hpp"
#include "retries/steps/members.hpp"
#include "retries/steps/round.hpp"
#include "sets/commands.hpp"
#include "sets/routes/render.hpp"
#include "sets/routes/sets.hpp"
#include "steps.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

namespace {

Async<Result<std::string>> take_set_step(State& api, const http::Request& request,
                                         server::RetryStep& step) {
  VCP_CO_TRY_ASSIGN(const auto set, find_set(api, request));
  VCP_CO_TRY(check_chosen_rows(step.asked.options, set));
  std::optional<server::RepairReport> repair;
  if (step.asked.options.suspect) {
    const server::OwnedStage stage = server::owned_stage_of(*set);
    VCP_CO_TRY_ASSIGN(repair, co_await server::repair_set_alone(step, stage));
  } else {
    VCP_CO_TRY(co_await server::retry_set_alone(step, set->id));
  }
  const server::GetSet get{set->id};
  VCP_CO_TRY_ASSIGN(const auto current, co_await api.coordinator.send(get));
  const SetResponse response{.set = *current,
                             .next_cursor = next_cursor_of(step),
                             .report = repair ? nullptr : report_to_show(step.asked),
                             .repair = repair ? &*repair : nullptr};
  co_return render_set(response);
}

Async<Handled> retry_set(RetryState& api, http::Request& request, Query query) {
  return handle_retry_step(api, request, std::move(query), take_set_step);
}

}  // namespace

void add_set_retry_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::sets);
  endpoints.add(
      {.method = Method::post,
       .path = "/api/v1/sets/{id}/retry",
       .roles = kSubmitters,
       .summary = "Submit the failed and cancelled tasks of a set again, or repair suspect ones",
       .detail = "The new tasks replace the old ones. 409 while the set is being cancelled. 422 if "
                 "something that a task needs has been deleted, or a predecessor did not complete.",
       .parameters = {kSetId, kPartialRetry, kRetryCursor, kWarnFirst},
       .lenient_query = true,
       .body = Body::optional_json("RetryOptions"),
       .success = {.schema = "Set"},
       .errors = {409, 422},
       .idempotency_key = true,
       .handler = retry_set});
}

}  // namespace vcp::rest
