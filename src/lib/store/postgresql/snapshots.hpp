// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <stop_token>
#include <thread>

#include "health.hpp"
#include "postgresql/election/leader_lease.hpp"
#include "postgresql/libpq/connection_pool.hpp"
#include "postgresql/libpq/pacing.hpp"
#include "replica.hpp"
#include "vcp/base/system/mutex.hpp"

namespace vcp::store {

/// Writes a snapshot on a background thread whenever the log has grown by the size of the previous
/// snapshot, and by at least `after_bytes`. Snapshots therefore cost no more than the log.
class Snapshots {
 public:
  Snapshots(ConnectionPool& pool, Pacer& pacer, const LeaderLease& lease, Health& health,
            Replica& replica, std::uint64_t after_bytes);

  /// Records that the log has grown by `bytes`. Thread-safe.
  void add_to_log(std::size_t bytes);

 private:
  void run(const std::stop_token& stop);
  [[nodiscard]] bool wait_until_due(const std::stop_token& stop);
  [[nodiscard]] bool back_off(const std::stop_token& stop);
  [[nodiscard]] Result<> count(Connection& connection);
  [[nodiscard]] Result<> write(Connection& connection);

  ConnectionPool& pool_;
  Pacer& pacer_;
  const LeaderLease& lease_;
  Health& health_;
  Replica& replica_;
  const std::uint64_t after_bytes_;

  Mutex mutex_;
  std::condition_variable_any grown_;
  std::uint64_t log_bytes_ VCP_GUARDED_BY(mutex_) = 0;  // since the last snapshot
  std::uint64_t snapshot_bytes_ VCP_GUARDED_BY(mutex_) = 0;
  std::jthread thread_;  // declared last, because it uses the other members
};

}  // namespace vcp::store
