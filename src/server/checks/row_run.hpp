// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <stop_token>
#include <vector>

#include "tasks/verification.hpp"
#include "vcp/scheduler/finding.hpp"

namespace vcp::server {

/// Runs one row again from its very beginning, and compares. It takes a step for each rank, stretch
/// or segment, so that a long row lets other owners have their turns. Between the steps it carries
/// only the coordinator's own states, never a node's.
class RowRun {
 public:
  struct Step {
    /// Findings to record besides the row's: on its earlier segments, and on equal tasks.
    std::vector<scheduler::Finding> others = {};
    std::optional<scheduler::Finding> row = {};  ///< Set by the last step.
  };

  RowRun(Services& services, const Rerun& rerun, const TaskId& row)
      : services_(services), rerun_(rerun), row_(row) {}

  /// Blocks while the program runs. If it cannot go on, the row is not compared.
  [[nodiscard]] Step step(const std::stop_token& stop);

  /// Returns the row's index in its set, once a step has read it.
  [[nodiscard]] std::optional<std::uint32_t> index() const { return index_; }

 private:
  [[nodiscard]] Result<Step> try_step(const std::stop_token& stop);
  [[nodiscard]] Result<> list_segments();
  [[nodiscard]] Result<> begin_task();
  [[nodiscard]] Result<bool> run_rank(const std::stop_token& stop);
  [[nodiscard]] Result<bool> run_stretch(const std::stop_token& stop);
  [[nodiscard]] Result<> keep_files(const OwnRun& own);
  [[nodiscard]] Result<> use_own_files(model::TaskSpec& spec) const;
  [[nodiscard]] Step conclude_task();

  Services& services_;
  const Rerun& rerun_;
  const TaskId row_;
  std::optional<std::uint32_t> index_;
  std::vector<TaskId> to_run_;  // The row comes first, and its first segment last.

  model::TaskPtr task_;  // The last of `to_run_`, once it has begun.
  model::Task copy_;     // That task as the coordinator runs it.
  scheduler::OwnResult own_;
  std::chrono::milliseconds time_used_{0};

  std::optional<Contents::Pin> state_;  // Keeps the last stretch's state, or segment's files.
  model::TaskFiles written_;            // The files of the last segment.
};

}  // namespace vcp::server
