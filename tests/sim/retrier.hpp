// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>

#include "machine.hpp"

namespace vcp::sim {

/// Stands for the owners who retry and resume their unsuccessful tasks, and repair their doubtful
/// ones, inside and outside sets. It takes the path of the routes.
class Retrier {
 public:
  explicit Retrier(const Stage& stage) : stage_(stage) {}

  void start();
  void stop() { stopped_ = true; }

 private:
  [[nodiscard]] model::TaskPtr pick(const server::Views& views);
  [[nodiscard]] Async<Result<>> interrupt_one(server::Assembly& server);
  [[nodiscard]] Async<Result<model::TaskPtr>> run_one_again(server::Assembly& server);

  const Stage& stage_;
  std::set<TaskId> picked_;  ///< Takes the place of the routes' hold on a set.
  bool stopped_ = false;
};

}  // namespace vcp::sim
