// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "request.hpp"
#include "rest/pagination.hpp"
#include "rest/state.hpp"

/// The parts that the routes for the retries of sets and of pipelines share.
namespace vcp::rest {

inline constexpr Parameter kPartialRetry{
    "partial", param::Flag{.fallback = false},
    "Whether to respond with `next_cursor` instead of an error if the owner reaches its limit of "
    "pending tasks."};
inline constexpr Parameter kRetryCursor{"cursor", Cursor{},
                                        "Continues the retry that returned this `next_cursor`."};
inline constexpr Parameter kWarnFirst{
    "warn_first", param::Flag{.fallback = false},
    "Whether a repair that has a `warning` responds with it and with `next_cursor` before it "
    "submits anything."};

/// Takes a step, and returns the body of its response.
using TakeRetryStep = Async<Result<std::string>> (*)(State& api, const http::Request& request,
                                                     server::RetryStep& step);

/// Handles a request with `take`. Only the last response is stored under an idempotency key.
[[nodiscard]] Async<Handled> handle_retry_step(RetryState& api, http::Request& request, Query query,
                                               TakeRetryStep take);

/// Returns the `next_cursor` of a step that has been taken, or "" if it was the last.
[[nodiscard]] std::string next_cursor_of(const server::RetryStep& step);

}  // namespace vcp::rest
