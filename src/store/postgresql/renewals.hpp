// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <stop_token>
#include <thread>

#include "postgresql/connection_pool.hpp"
#include "postgresql/health.hpp"
#include "postgresql/leadership.hpp"
#include "postgresql/postgres_tables.hpp"

namespace vcp::store {

/// Renews the lead on a thread of its own, and resigns at the end.
class Renewals {
 public:
  using Duration = std::chrono::steady_clock::duration;

  Renewals(ConnectionPool& pool, Leadership& leadership, Health& health);
  ~Renewals();
  Renewals(const Renewals&) = delete;
  Renewals& operator=(const Renewals&) = delete;

  /// Asks for a renewal now, and waits until it is confirmed or the lead is lost. The database's
  /// write-ahead log is one stream, so its disk and its synchronous standby then have everything
  /// that was written before the call, committed or not. Any thread.
  [[nodiscard]] Result<> flush();

  /// The time that the fastest renewal took. Any thread.
  [[nodiscard]] Duration round_trip() const;

 private:
  void run(const std::stop_token& stop);
  [[nodiscard]] bool renew();

  Leadership& leadership_;
  Health& health_;
  PostgresTables tables_;

  mutable std::mutex mutex_;
  std::condition_variable_any changed_;
  std::uint64_t sent_ = 0;  // these three are numbers of renewals
  std::uint64_t wanted_ = 0;
  std::uint64_t confirmed_ = 0;
  Duration round_trip_ = kRightLasts;
  std::jthread thread_;  // last, because it uses the rest
};

}  // namespace vcp::store
