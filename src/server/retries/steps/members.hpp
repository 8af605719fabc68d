// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "step.hpp"
#include "vcp/model/set.hpp"

namespace vcp::server {

/// The ways in which a set is retried. All but `plain` make the new tasks wait for the latest
/// attempts of their predecessors.
enum class SetRetry : std::uint8_t {
  plain,
  first_stage,
  /// Retries only the tasks that were cancelled because of a predecessor. If one is refused, the
  /// others are still tried.
  dependent_stage,
  dependent_of_repair,  ///< The same, and also the tasks that lacked a file.
};

[[nodiscard]] constexpr bool is_dependent(SetRetry kind) {
  return kind == SetRetry::dependent_stage || kind == SetRetry::dependent_of_repair;
}

/// Resubmits the failed and cancelled tasks of a set as `asked`, one page per commit. The caller
/// must hold the set. After a failure, `progress` says where to continue.
[[nodiscard]] Async<Result<>> retry_members(const RetryStep& step, model::SetId id, SetRetry kind,
                                            const RetryRequest& asked, RetryProgress& progress);

/// Takes a step of the retry of a set without its dependents.
[[nodiscard]] Async<Result<>> retry_set_alone(RetryStep& step, model::SetId id);

}  // namespace vcp::server
