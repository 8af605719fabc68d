// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <stop_token>
#include <string_view>
#include <thread>

#include "leader_lease.hpp"
#include "postgresql/health.hpp"
#include "postgresql/libpq/connection_pool.hpp"
#include "postgresql/libpq/database_contents.hpp"
#include "postgresql/libpq/pacing.hpp"
#include "postgresql/libpq/postgres_tables.hpp"
#include "postgresql/replica.hpp"
#include "postgresql/retrier.hpp"
#include "postgresql/shared_log.hpp"
#include "postgresql/snapshots.hpp"
#include "renewals.hpp"
#include "vcp/store/shared.hpp"

namespace vcp::store {

/// Owns everything that this coordinator needs while it leads, and probes for the end of outages.
class SharedStore::Term final : public Leadership {
 public:
  Term(SharedStore& store, std::uint64_t term, BootClock::time_point begun);
  ~Term() override { is_ending_ = true; }

  [[nodiscard]] Backend& records() override { return log_; }
  [[nodiscard]] ContentOrigin& contents() override { return contents_; }
  [[nodiscard]] bool holds() const override { return lease_.holds(); }
  [[nodiscard]] Result<> set_note(std::string_view note) override;
  [[nodiscard]] Result<> set_complete(bool complete) override;

 private:
  [[nodiscard]] Result<> set(const char* statement, const Connection::Value& value);
  [[nodiscard]] Result<Renewals::Duration> flush();
  [[nodiscard]] WaitPolicy wait_policy() const;
  void recover_until_ended(const std::stop_token& stop);
  void recover(Work work);
  void step_down_if_cut_off();

  const BootClock& clock_;
  ConnectionPool& pool_;
  Health& health_;
  std::atomic<bool> is_ending_ = false;
  LeaderLease lease_;
  Retrier retrier_;
  Renewals renewals_;  // before other pool users, to get the follower's connection
  Pacer pacer_;
  PostgresTables committing_;
  SharedLog log_;
  DatabaseContents contents_;
  Snapshots snapshots_;
  std::optional<BootClock::time_point> cut_off_since_;  // used only by `recovery_`
  std::jthread recovery_;
};

}  // namespace vcp::store
