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

/// Says on standard error which tasks resume, why others start over, and which keep old files.
/// Fails if the coordinator ignored the options of the request.
[[nodiscard]] Result<> print_retry_report(const std::string& response, bool has_options);

}  // namespace vcp::cli
