// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "cursor.hpp"
#include "request.hpp"
#include "rest/state.hpp"
#include "vcp/http/principal.hpp"
#include "vcp/model/set.hpp"

namespace vcp::rest {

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

/// Resubmits the failed and cancelled tasks of a set, one page per commit. The caller must hold the
/// set; see `hold_set`. After a failure, `progress` says where to continue.
[[nodiscard]] Async<Result<>> retry_members(State& api, const http::Principal& who, model::SetId id,
                                            SetRetry kind, const RetryRequest& asked,
                                            RetryProgress& progress);

}  // namespace vcp::rest
