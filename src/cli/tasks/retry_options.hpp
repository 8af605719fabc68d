// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "api/responses.hpp"
#include "submission.hpp"

/// The options with which a retry differs from the task that has ended.
namespace vcp::cli {

/// Retrying a set of a million tasks takes several minutes.
inline constexpr std::chrono::hours kRetryTimeout{1};

struct RetryOptions {
  bool resume = false;
  Submission changes;  ///< Only the limits and the options for checkpoints are used.
  std::vector<std::uint32_t> indexes;
  std::vector<std::string> causes;

  [[nodiscard]] bool chooses() const { return !indexes.empty() || !causes.empty(); }
};

void declare(CLI::App& app, RetryOptions& options);

/// Declares `--index`, which takes lists such as "3,5-9".
void declare_indexes(CLI::App& app, std::vector<std::uint32_t>& chosen);

/// Declares `--index` and `--cause`, which choose among the tasks of a set.
void declare_choice(CLI::App& app, RetryOptions& options);

struct RetryBody {
  std::string text;          ///< empty for a plain retry
  bool has_changes = false;  ///< whether it has options that the response must report on
};

/// Returns the body of a retry or a repair. Fails if the coordinator is so old that it would ignore
/// a part of it.
[[nodiscard]] Result<RetryBody> retry_body(Session& session, const RetryOptions& options,
                                           bool is_repair);

/// Says on standard error which tasks resume, why others start over, and which keep old files.
/// Fails if the coordinator ignored the options of the request.
[[nodiscard]] Result<> print_retry_report(const std::string& response, bool has_options);

}  // namespace vcp::cli
