// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <future>
#include <stop_token>
#include <vector>

#include "disk_cache.hpp"
#include "fetcher.hpp"
#include "leases/lease_table.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/node/agent.hpp"

namespace vcp::node {

/// Downloads and compiles published modules while the node is idle, one at a time, so that their
/// first task need not wait. It uses only the free space of the caches. Thread-safe.
class Preparer {
 public:
  using Clock = std::chrono::steady_clock;

  /// The node's activity since the last step.
  struct Conditions {
    bool may_work = false;  ///< false if it is paused, drained or in safe mode
    bool is_busy = false;   ///< whether it has had a task
  };

  /// The arguments must outlive this object.
  Preparer(const AgentOptions& options, DiskCache& cache, Fetcher& fetcher,
           const LeaseTable& lease_table)
      : options_(options), cache_(cache), fetcher_(fetcher), lease_table_(lease_table) {}

  /// Stops a compilation, and waits for its thread.
  ~Preparer() { stop_.request_stop(); }

  /// Replaces the modules to prepare with as many of these as the node's limits allow.
  void offer(const std::vector<protocol::PublishedModule>& modules);

  /// Starts, stops or concludes a download or a compilation. Call it every few seconds.
  void step(Clock::time_point now, Conditions conditions);

 private:
  struct Candidate {
    protocol::PublishedModule module;
    int downloads = 0;
    int compilations = 0;
    bool is_settled = false;  ///< It is prepared, or was given up.
    Clock::time_point not_before = {};
  };

  void supervise(Clock::time_point now, Conditions conditions) VCP_REQUIRES(mutex_);
  void conclude(Clock::time_point now) VCP_REQUIRES(mutex_);
  [[nodiscard]] bool advance(Candidate& candidate, Clock::time_point now) VCP_REQUIRES(mutex_);
  [[nodiscard]] Result<> compile(const Digest& module, const std::stop_token& stop) const;
  [[nodiscard]] Candidate* find_candidate(const Digest& module) VCP_REQUIRES(mutex_);

  const AgentOptions& options_;
  DiskCache& cache_;
  Fetcher& fetcher_;
  const LeaseTable& lease_table_;

  Mutex mutex_;
  std::vector<Candidate> candidates_ VCP_GUARDED_BY(mutex_);
  Digest compiling_ VCP_GUARDED_BY(mutex_);
  Clock::time_point undisturbing_at_
      VCP_GUARDED_BY(mutex_);  // when the compilation was last in no task's way
  std::stop_source stop_ VCP_GUARDED_BY(mutex_);
  std::future<Result<>> compilation_
      VCP_GUARDED_BY(mutex_);  // declared last, because its thread uses the other members
};

}  // namespace vcp::node
