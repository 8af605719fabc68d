// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "step.hpp"

/// Turns one ended task into the command that retries it.
namespace vcp::server {

/// Plans the retry of a task on a pool, and returns its command.
[[nodiscard]] Async<Result<RetryTask>> prepare_retry(const Core& core, RetryGateway& gateway,
                                                     const RetryRequest& asked,
                                                     model::TaskPtr ended, RetryScope scope);

/// Returns the command for the specification that `plan_retry` has derived from `ended`.
[[nodiscard]] Async<Result<RetryTask>> prepare_planned_retry(const Core& core,
                                                             RetryGateway& gateway,
                                                             const RetryRequest& asked,
                                                             model::TaskPtr ended,
                                                             Result<model::TaskSpec> planned);

}  // namespace vcp::server
