// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <stop_token>
#include <thread>

#include "leader_lease.hpp"
#include "postgresql/health.hpp"
#include "postgresql/libpq/connection_pool.hpp"
#include "postgresql/libpq/postgres_tables.hpp"
#include "vcp/base/system/mutex.hpp"

namespace vcp::store {

/// Renews the leader's lease on a background thread, and resigns when destroyed.
class Renewals {
 public:
  using Duration = std::chrono::steady_clock::duration;

  Renewals(ConnectionPool& pool, LeaderLease& lease, Health& health);
  ~Renewals();
  Renewals(const Renewals&) = delete;
  Renewals& operator=(const Renewals&) = delete;

  /// Requests an immediate renewal and waits until it is confirmed or the lease is lost. The
  /// database's write-ahead log is a single stream, so on success its disk and its synchronous
  /// standby have everything written before the call, committed or not. Thread-safe.
  [[nodiscard]] Result<> flush();

  /// Returns the duration of the fastest renewal so far. Thread-safe.
  [[nodiscard]] Duration round_trip() const;

 private:
  void run(const std::stop_token& stop);
  [[nodiscard]] bool renew();

  LeaderLease& lease_;
  Health& health_;
  PostgresTables tables_;

  mutable Mutex mutex_;
  std::condition_variable_any changed_;
  std::uint64_t sent_ VCP_GUARDED_BY(mutex_) =
      0;  // this and the next two are renewal sequence numbers
  std::uint64_t wanted_ VCP_GUARDED_BY(mutex_) = 0;
  std::uint64_t confirmed_ VCP_GUARDED_BY(mutex_) = 0;
  Duration round_trip_ VCP_GUARDED_BY(mutex_) = kLeaseDuration;
  std::jthread thread_;  // declared last, because it uses the other members
};

}  // namespace vcp::store
