// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "rest/endpoint.hpp"
#include "rest/state.hpp"
#include "retries/commands.hpp"
#include "retries/plan.hpp"

namespace vcp::rest {

/// Applies the body of a retry to each of its tasks. By default, it stands for a plain retry.
class RetryRequest {
 public:
  /// Reads a body. One that has none of the options or is a whole submission is ignored, even if it
  /// is not JSON.
  [[nodiscard]] static Result<RetryRequest> read(std::string_view body);

  [[nodiscard]] bool has_options() const { return has_options_; }
  [[nodiscard]] const server::RetryOptions& options() const { return options_; }

  /// Fails with `invalid` if the request chooses rows that `set`, which may be null, does not have.
  [[nodiscard]] Result<> check_rows(const model::SetPtr& set) const;

  /// Returns the report on the tasks submitted so far, or null for a plain retry that needs no
  /// warning.
  [[nodiscard]] const server::RetryReport* report() const;

  /// Adds that report to the JSON of a task.
  [[nodiscard]] std::string with_report(std::string task) const;

  /// Returns the command that retries a task.
  [[nodiscard]] Async<Result<server::RetryTask>> prepare(State& api, const http::Principal& who,
                                                         model::TaskPtr ended,
                                                         server::RetryScope scope) const;

 private:
  server::RetryOptions options_;
  bool has_options_ = false;
  std::shared_ptr<server::RetryReport> report_ = std::make_shared<server::RetryReport>();
};

/// Checks the planned specification of a retry or a repair like a submission, and pins its content.
[[nodiscard]] Async<Result<server::SubmitTask>> prepare_again(State& api, http::Principal who,
                                                              model::TaskSpec spec);

void define_retry_schemas(Endpoints& endpoints);

}  // namespace vcp::rest
