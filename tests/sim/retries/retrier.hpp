// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "gateway.hpp"
#include "retries/steps/pipeline.hpp"
#include "sim/machine.hpp"

namespace vcp::sim {

/// Stands for the owners who retry and resume their unsuccessful tasks, and repair their doubtful
/// ones, alone or with their dependents. It runs the same loops as the routes, step by step.
class Retrier {
 public:
  /// `fail` injects a fault into the server.
  Retrier(const Stage& stage, std::function<void()> fail);

  void start();

  /// Begins nothing more, and abandons the retries that need further steps.
  void stop() { stopped_ = true; }

  /// Repeats the repairs, one at a time, each until it finds nothing to do, and then checks what it
  /// has left. Call this whenever no task is unfinished, until it returns false.
  [[nodiscard]] bool repeat_repairs();

 private:
  /// A command of an owner.
  struct Order {
    server::OwnedStage first;
    server::RetryOptions options = {};
    bool with_dependents = false;
    std::string cursor = {};
  };

  /// The response to one step of it.
  struct Response {
    server::RetriedPipeline outcome = {};
    std::string cursor = {};
  };

  [[nodiscard]] model::TaskPtr pick(const server::Views& views);
  [[nodiscard]] Async<Result<>> interrupt_one(server::Assembly& server);
  [[nodiscard]] Async<Result<Order>> choose(server::Assembly& server);
  [[nodiscard]] Order order_for(const server::Views& views, const model::Task& task);
  void follow(const Order& order);
  [[nodiscard]] Async<Result<Response>> take_step(server::Assembly& server, Order order);
  [[nodiscard]] Async<Result<>> retry_task_alone(server::RetryStep& step, TaskId id);
  void count_paths(const Order& order, const server::RetryStep& step, const Response& response);
  [[nodiscard]] Async<Result<bool>> repair_and_check(server::Assembly& server, Order order);

  const Stage& stage_;
  Gateway::Shared shared_;
  std::set<TaskId> picked_;
  std::vector<server::OwnedStage> repaired_;  ///< The stages whose repairs are yet to be repeated.
  std::set<model::WorkId> reopened_;  ///< The sets whose owners have chosen which rows run again.
  bool stopped_ = false;
  bool is_repeating_ = false;
};

}  // namespace vcp::sim
