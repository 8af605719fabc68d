// SPDX-License-Identifier: Apache-2.0
#include <optional>
#include <string>
#include <utility>

#include "members.hpp"
#include "rest/authorization.hpp"
#include "sets/commands.hpp"
#include "sets/routes/render.hpp"
#include "sets/routes/sets.hpp"
#include "steps.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

namespace {

Async<Result<std::string>> take_set_step(State& api, RetryStep& step) {
  VCP_CO_TRY_ASSIGN(const auto set, find_set(api, step.request));
  VCP_CO_TRY(step.asked.check_rows(set));
  std::string cursor;
  std::optional<server::RepairReport> repair;
  if (step.asked.options().suspect) {
    const server::Stage stage{.id = {set->id.bytes}, .is_set = true};
    VCP_CO_TRY_ASSIGN(repair, co_await repair_stages(api, step, set->spec.owner, stage,
                                                     /*with_dependents=*/false));
    if (repair->counts.running > 0) cursor = step.pause();
  } else {
    VCP_CO_TRY_ASSIGN(const auto hold, hold_set(api, set->id));
    const Result<> retried = co_await retry_members(api, step.request.principal, set->id,
                                                    SetRetry::plain, step.asked, step.progress);
    if (!retried && step.progress.pauses_at(retried.error())) {
      cursor = step.pause();
    } else {
      VCP_CO_TRY(retried);
    }
  }
  const server::GetSet get{set->id};
  VCP_CO_TRY_ASSIGN(const auto current, co_await api.coordinator.send(get));
  const SetResponse response{.set = *current,
                             .next_cursor = std::move(cursor),
                             .report = repair ? nullptr : step.asked.report(),
                             .repair = repair ? &*repair : nullptr};
  co_return render_set(response);
}

Async<Handled> retry_set(State& api, http::Request& request, Query query) {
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
       .parameters = {kSetId, kPartialRetry, kRetryCursor},
       .lenient_query = true,
       .body = Body::optional_json("RetryOptions"),
       .success = {.schema = "Set"},
       .errors = {409, 422},
       .idempotency_key = true,
       .handler = retry_set});
}

}  // namespace vcp::rest
