// SPDX-License-Identifier: Apache-2.0
#include "bulk_deletion.hpp"

#include "authorization.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

Result<> check_no_body(const http::Request& request) {
  if (request.body.empty() || request.body == "{}") return {};
  return fail(Code::invalid, "this route takes its filters in the query, and has no body");
}

Result<std::string> owner_to_free(const http::Principal& who, const Query& query) {
  VCP_TRY_ASSIGN(const auto given, query.get(kDeletionOwner));
  const std::string_view owner = given.value_or(who.owner);
  if (owner.empty()) return fail_field("?owner", "must not be empty");
  if (!can_see(who, owner)) {
    return fail(Code::forbidden, "only administrators can do this for another owner");
  }
  return std::string(owner);
}

Result<DeletionScope> deletion_scope(const http::Request& request, const Query& query,
                                     bool has_filter) {
  VCP_TRY(check_no_body(request));
  VCP_TRY_ASSIGN(auto owner, owner_to_free(request.principal, query));
  VCP_TRY_ASSIGN(const auto ended_before, query.get(kEndedBefore));
  VCP_TRY_ASSIGN(const auto all, query.get(kDeleteAll));
  if (!all && !ended_before && !has_filter) {
    return fail_field("?all", "must be true to delete without a filter");
  }
  return DeletionScope{.owner = std::move(owner), .ended_before = ended_before};
}

}  // namespace vcp::rest
