// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "api/responses.hpp"
#include "submission.hpp"

/// The options with which a retry differs from the task that has ended.
namespace vcp::cli {

struct RetryOptions {
  bool resume = false;
  Submission changes;  ///< Only the limits and the options for checkpoints are used.
};

void declare(CLI::App& app, RetryOptions& options);

/// Returns the body of the request, which is empty for a plain retry. Fails if the coordinator is
/// so old that it would ignore the body.
[[nodiscard]] Result<std::string> retry_body(Session& session, const RetryOptions& options);

/// Says on standard error which tasks resume, and why others start over. `response` is the answer
/// to a request with a body.
[[nodiscard]] Result<> print_retry_report(const std::string& response);

}  // namespace vcp::cli
