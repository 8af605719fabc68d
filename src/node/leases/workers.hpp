// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <thread>
#include <vector>

#include "content/kept_states.hpp"
#include "lease_table.hpp"
#include "vcp/node/execute.hpp"

namespace vcp::node {

/// The threads that run tasks. They run at a lower priority, and sleep after each task for long
/// enough to keep their average CPU usage within the owner's limit.
class Workers {
 public:
  struct Options {
    std::uint32_t threads = 1;
    double rest = 0;  ///< seconds a thread sleeps per second of work
  };

  /// Called by a worker after each run. `first` is true if no other result is waiting to be sent.
  /// `status` is unset if the run says nothing about the health of this machine.
  using OnFinished = std::function<void(std::optional<RunStatus> status, bool first)>;

  /// Called by a worker when a program begins to write its log.
  using OnLog = std::function<void()>;

  /// Starts the threads. They run leases from `lease_table` until it is shut down.
  Workers(Options options, LeaseTable& lease_table, KeptStates& states, Execute execute,
          OnFinished on_finished, OnLog on_log);

  /// Joins the threads. The lease table must be shut down first.
  ~Workers() = default;

 private:
  void work(const std::stop_token& stop);
  [[nodiscard]] Report run(LeaseEntry& held);
  [[nodiscard]] Report run_stretch(LeaseEntry& held, Job& job);

  Options options_;
  LeaseTable& lease_table_;
  KeptStates& states_;
  Execute execute_;
  OnFinished on_finished_;
  OnLog on_log_;
  std::vector<std::jthread> threads_;
};

}  // namespace vcp::node
