// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "context.hpp"
#include "vcp/base/async.hpp"
#include "vcp/http/message.hpp"

namespace vcp::http {

/// Returns true if the request has any precondition header.
[[nodiscard]] bool is_conditional(const Request& request);

/// Adds an ETag to a complete GET response if `with_etag` is set, then replaces the response with a
/// 304 or 412 if the request's preconditions require it.
void apply_conditions(const Request& request, bool with_etag, Response& response);

/// Evaluates the preconditions of a modifying request against what a GET by the same caller would
/// return now. An action such as /tasks/{id}/cancel is evaluated against the task.
[[nodiscard]] Async<bool> preconditions_hold(const Context& context, const Request& request);

/// Creates the 412 response.
[[nodiscard]] Response precondition_failed();

}  // namespace vcp::http
