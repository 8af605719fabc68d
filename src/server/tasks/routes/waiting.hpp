// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "rest/parameter.hpp"
#include "rest/state.hpp"

namespace vcp::rest {

/// One of scheduler::kPendingReasons.
struct PendingReason {
  [[nodiscard]] static Parsed<scheduler::WaitReason> parse(std::string_view text);
  [[nodiscard]] static Schema schema() { return Schema::named("PendingReason"); }
};

inline constexpr Parameter kWaitingFor{"waiting_for", PendingReason{},
                                       "Only pending tasks whose explanation gives this reason."};

/// The pending tasks that have one reason.
struct WaitingGroup {
  scheduler::WaitReason reason = {};
  std::uint64_t tasks = 0;
  Time oldest_since = Time::max();
};

struct WaitingSummary {
  std::vector<WaitingGroup> groups = {};  ///< One for each of scheduler::kPendingReasons.
  Time counted_at = {};
};

/// Counts the pending tasks of one owner, or of all. A large count is a SharedMeasurement.
[[nodiscard]] Async<Result<WaitingSummary>> summarize_waiting(
    BacklogState& api, const std::optional<std::string>& owner);

/// Looks at the next pending tasks that match the filter, and returns those that have the reason.
/// The page may be empty without being the last.
[[nodiscard]] Async<Result<server::TaskPage>> scan_waiting(BacklogState& api,
                                                           const server::TaskFilter& filter,
                                                           scheduler::WaitReason reason,
                                                           std::optional<TaskId> before);

}  // namespace vcp::rest
