// SPDX-License-Identifier: Apache-2.0
// Code shared by the endpoints that delete in bulk. Each responds once all of its steps are
// durable.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "authorization.hpp"
#include "parameter.hpp"
#include "retention/commands.hpp"
#include "state.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

/// The number of tasks or sets that are listed at a time.
inline constexpr std::size_t kDeletionPage = 1'000;

inline constexpr Parameter kDeleteAll{"all", param::Flag{},
                                      "Must be true to delete without a filter."};
inline constexpr Parameter kEndedBefore{"ended_before", param::Timestamp{},
                                        "Only those that ended before this time."};
inline constexpr Parameter kDeletionOwner{
    "owner", param::String{.named_schema = "Owner"},
    "For administrators: the owner whose resources to delete. By default, the caller's owner."};

/// Rejects filters in the body, since ignoring them would delete too much.
[[nodiscard]] Result<> check_no_body(const http::Request& request);

/// Returns the owner that a bulk deletion applies to. Administrators see all owners, but must name
/// another owner explicitly to delete its resources in bulk.
[[nodiscard]] Result<std::string> owner_to_free(const http::Principal& who, const Query& query);

/// The criteria that bulk deletions of tasks and of sets have in common.
struct DeletionScope {
  std::string owner;
  std::optional<Time> ended_before;

  /// Returns whether a task or set passes the `ended_before` filter, if there is one.
  [[nodiscard]] bool admits(bool has_ended, Time updated_at) const {
    return !ended_before || (has_ended && updated_at < *ended_before);
  }
};

/// Parses the scope of a bulk deletion. `has_filter` tells whether one of the endpoint's other
/// filters is given, which makes `all=true` unnecessary.
[[nodiscard]] Result<DeletionScope> deletion_scope(const http::Request& request, const Query& query,
                                                   bool has_filter);

/// Runs a deletion to its end, one step per commit cycle.
template <class Deletion>
Async<Result<Deletion>> run_steps(State& api, const http::Principal& who, Deletion deletion) {
  while (!deletion.done()) {
    server::AdvanceDeletion<Deletion> command{std::move(deletion)};
    VCP_CO_TRY_ASSIGN(deletion, co_await api.coordinator.send(std::move(command), token_of(who)));
  }
  co_return deletion;
}

}  // namespace vcp::rest
