// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>

#include "checks/check.hpp"
#include "sim/machine.hpp"

namespace vcp::sim {

/// Stands for the owners who order later checks, and compares what those find with what the
/// programs really do.
class Checker {
 public:
  explicit Checker(const Stage& stage) : stage_(stage) {}

  void start();
  void stop() { stopped_ = true; }

  /// Returns whether a check is still running. Otherwise it judges them all.
  [[nodiscard]] bool judge_checks(const server::Views& views);

 private:
  [[nodiscard]] Async<Result<bool>> order_one(server::Assembly& server);
  void judge(const server::Views& views, const server::Check& check);
  void judge(const model::Task& task);

  const Stage& stage_;
  std::set<model::WorkId> ordered_;
  std::set<TaskId> drawn_;
  bool stopped_ = false;
};

}  // namespace vcp::sim
