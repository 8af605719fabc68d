// SPDX-License-Identifier: Apache-2.0

#include "rest/bulk_deletion.hpp"
#include "rest/endpoint.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/responses.hpp"
#include "sets/routes/sets.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using server::SetDeletion;

namespace {

constexpr Parameter kSetName{"name", param::String{.may_be_empty = false},
                             "Only sets with this name."};

struct SetsOutcome {
  std::uint64_t deleted = 0;
  std::uint64_t unfinished = 0;
  std::uint64_t needed = 0;
};

template <class Visitor>
void describe(Visitor& visit, const SetsOutcome& r) {
  visit(r.deleted, {.name = "deleted"});
  visit(r.unfinished, {.name = "unfinished", .help = "Kept because they have not ended."});
  visit(r.needed, {.name = "needed",
                   .help = "Kept because unfinished tasks are waiting for their files, or because "
                           "another request is changing them."});
}

Async<Result<>> delete_whole_set(State& api, const http::Principal& who, model::SetPtr set) {
  VCP_CO_TRY_ASSIGN(const auto hold, hold_set(api, set->id));
  VCP_CO_TRY(co_await api.coordinator.durable(set->commit));
  SetDeletion deletion(std::move(set));
  VCP_CO_TRY(co_await run_steps(api, who, std::move(deletion)));
  co_return Result<>();
}

/// Deletes the set if possible, and updates the counts in `outcome`.
Async<Result<>> try_to_delete(State& api, const http::Principal& who, model::SetPtr set,
                              SetsOutcome& outcome) {
  if (!set->has_ended()) {
    ++outcome.unfinished;
    co_return Result<>();
  }
  const Result<> deleted = co_await delete_whole_set(api, who, std::move(set));
  if (deleted) {
    ++outcome.deleted;
  } else if (deleted.error().code == Code::conflict) {
    ++outcome.needed;
  } else if (deleted.error().code != Code::not_found) {
    co_return deleted;
  }
  co_return Result<>();
}

Async<Handled> delete_set(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(auto set, find_set(api, request));
  VCP_CO_TRY(co_await delete_whole_set(api, request.principal, std::move(set)));
  co_return no_content();
}

Async<Handled> delete_sets(State& api, http::Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto scope,
                    deletion_scope(request, query, query.find(kSetName.name).has_value()));
  VCP_CO_TRY_ASSIGN(const auto name, query.get(kSetName));

  SetsOutcome outcome;
  auto page = api.views.sets.list(scope.owner, std::nullopt, kDeletionPage);
  for (; !page.empty(); page = api.views.sets.list(scope.owner, page.back()->id, kDeletionPage)) {
    for (const model::SetPtr& set : page) {
      if (name && set->spec.name != *name) continue;
      if (!scope.admits(set->has_ended(), set->updated_at)) continue;
      VCP_CO_TRY(co_await try_to_delete(api, request.principal, set, outcome));
    }
  }
  co_return json_response(protocol::to_json(outcome, Empty::written));
}

}  // namespace

void add_set_deletion_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::sets);
  endpoints.add(
      {.method = Method::del,
       .path = "/api/v1/sets/{id}",
       .roles = kSubmitters,
       .summary = "Delete an ended set with all of its tasks",
       .detail = "409 if it has not ended, or has files that an unfinished task is waiting for. "
                 "The input blobs of its tasks remain until they are deleted too.",
       .parameters = {kSetId},
       .success = {.status = 204},
       .errors = {409},
       .handler = delete_set});
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/sets/delete",
                 .roles = kSubmitters,
                 .summary = "Delete many ended sets",
                 .detail = "Deletes one owner's sets that match all filters; without a filter it "
                           "needs `all=true`. Sets that cannot be deleted are kept and counted.",
                 .parameters = {kDeleteAll, kSetName, kEndedBefore, kDeletionOwner},
                 .body = Body::ignored(),
                 .success = {.schema = "DeletedSets"},
                 .handler = delete_sets});

  endpoints.define("DeletedSets", response_schema("Numbers of sets.", SetsOutcome{}));
}

}  // namespace vcp::rest
