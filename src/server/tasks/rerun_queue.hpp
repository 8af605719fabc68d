// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <string>
#include <unordered_map>

#include "state/pool.hpp"
#include "vcp/base/system/mutex.hpp"

namespace vcp::server {

/// Decides when the coordinator makes each of its own runs. Those that tasks have asked for have a
/// pool to themselves, so they never wait for the others. The rest form the queue of checks, which
/// serves owners in turn. Thread-safe.
class RerunQueue {
 public:
  using Job = std::move_only_function<void()>;

  /// `threads` is the size of the pool for reruns.
  RerunQueue(Pools& pools, std::size_t threads) : pools_(pools), threads_(threads) {}

  /// Returns the size of the pool for checks. No later check can occupy its extra thread, because
  /// a disagreement holds up other tasks for as long as it is open.
  [[nodiscard]] static std::size_t check_threads(std::size_t threads) { return threads + 1; }

  void post_verification(Job job);

  /// Queues the run that settles a disagreement. It comes before all later checks.
  void post_settlement(const std::string& owner, Job job);

  /// Queues a step of a later check. It starts only on a thread that all other runs leave free.
  void post_check(const std::string& owner, Job job);

  [[nodiscard]] std::size_t threads() const { return threads_; }

  /// Returns whether verification leaves no thread for later checks.
  [[nodiscard]] bool is_yielding() const;

 private:
  /// Jobs whose owners take turns.
  class Lane {
   public:
    void push(const std::string& owner, Job job);
    [[nodiscard]] Job pop();
    [[nodiscard]] bool empty() const { return turns_.empty(); }

   private:
    std::deque<std::string> turns_;
    std::unordered_map<std::string, std::deque<Job>> jobs_;
  };

  void start_due() VCP_REQUIRES(mutex_);
  void start(Job job, bool is_verification) VCP_REQUIRES(mutex_);

  Pools& pools_;
  const std::size_t threads_;
  mutable Mutex mutex_;
  Lane settlements_ VCP_GUARDED_BY(mutex_);
  Lane checks_ VCP_GUARDED_BY(mutex_);
  std::size_t verifications_ VCP_GUARDED_BY(mutex_) = 0;  // Queued or running.
  std::size_t others_ VCP_GUARDED_BY(mutex_) = 0;         // Running.
};

}  // namespace vcp::server
