// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "rest/endpoint.hpp"
#include "rest/state.hpp"
#include "tasks/retry_start.hpp"

namespace vcp::rest {

/// The members of a retry's body. Those that are unset keep the ended task's values.
struct RetryOptions {
  struct Limits {
    std::optional<std::uint64_t> gas = {};
    std::optional<std::uint32_t> memory_mb = {};
    std::optional<std::uint64_t> output_bytes = {};
    std::optional<std::uint64_t> files_bytes = {};
    std::optional<std::uint64_t> scratch_bytes = {};
    std::optional<std::uint32_t> dev_null = {};
  };
  struct Requirements {
    std::optional<std::uint32_t> max_execution_time_sec = {};
  };

  bool resume = false;
  Limits limits = {};
  Requirements requirements = {};
  bool checkpoints = false;
  std::optional<std::uint64_t> checkpoint_gas = {};
};

inline constexpr FieldSpec kRetryReportField{
    .name = "retry",
    .help =
        "Only in the response to a retry with options, or with tasks that keep old files. Releases "
        "before 0.5.0 ignore the options, and leave this out.",
    .empty = Empty::left_out,
    .schema = "RetryReport"};

/// Applies the body of a retry to each of its tasks. By default, it stands for a plain retry.
class RetryRequest {
 public:
  /// Reads a body. One that has none of the options is ignored, even if it is not JSON.
  [[nodiscard]] static Result<RetryRequest> read(std::string_view body);

  [[nodiscard]] bool has_options() const { return has_options_; }
  [[nodiscard]] bool resumes() const { return options_.resume; }

  /// Returns the report on the tasks submitted so far, or null for a plain retry that needs no
  /// warning.
  [[nodiscard]] const server::RetryReport* report() const {
    return has_options_ || report_->with_old_files > 0 ? report_.get() : nullptr;
  }

  /// Adds that report to the JSON of a task.
  [[nodiscard]] std::string with_report(std::string task) const;

  /// Changes the copy of an ended task's specification, before it is prepared.
  [[nodiscard]] Result<> change(model::TaskSpec& spec) const;

  /// Decides where the retry of `ended` begins, once its `spec` has been prepared.
  [[nodiscard]] Async<Result<server::RetryStart>> find_start(State& api, model::TaskPtr ended,
                                                             model::TaskSpec& spec) const;

 private:
  RetryOptions options_;
  bool has_options_ = false;
  std::shared_ptr<server::RetryReport> report_ = std::make_shared<server::RetryReport>();
};

void define_retry_schemas(Endpoints& endpoints);

}  // namespace vcp::rest
