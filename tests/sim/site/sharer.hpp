// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "content_link.hpp"
#include "postgresql/election/leader_lease.hpp"
#include "postgresql/follower.hpp"
#include "postgresql/health.hpp"
#include "postgresql/replica.hpp"
#include "postgresql/retrier.hpp"
#include "postgresql/shared_log.hpp"
#include "sim/link.hpp"
#include "site.hpp"

namespace vcp::sim {

/// An in-memory replica of the records. Like the real replica, it also stores the process's last
/// term.
class MemoryReplica final : public store::Replica {
 public:
  MemoryReplica() { static_cast<void>(open()); }

  [[nodiscard]] Result<std::uint64_t> own_term() const override { return own_term_; }
  [[nodiscard]] Result<> note_own_term(std::uint64_t term) override {
    own_term_ = term;
    return {};
  }

 private:
  [[nodiscard]] Result<std::unique_ptr<store::Backend>> open_records() override {
    return std::make_unique<store::MemoryBackend>();
  }
  [[nodiscard]] Result<> remove_records() override { return {}; }

  std::uint64_t own_term_ = 0;
};

/// One of the coordinators that share a database. It simulates a process on a separate machine that
/// alternates between standby and leader, as SharedStore and vcpd do.
class Sharer {
 public:
  /// `told` is called when this coordinator becomes the leader.
  Sharer(const Ground& ground, std::string name, Database& database, const LinkWeather& weather,
         std::function<void(Sharer&)> told);
  ~Sharer() { kill(); }
  Sharer(const Sharer&) = delete;
  Sharer& operator=(const Sharer&) = delete;

  void start();

  /// Kills the process immediately. A random amount of the replica survives.
  void kill();

  /// Simulates SIGTERM and a restart. Another coordinator may take over immediately.
  void resign();

  void stop_for(Duration time);
  void cut_off_for(Duration time) { outage_.cut_until = ground_.schedule.steady() + time; }
  [[nodiscard]] Time stopped_until() const { return outage_.stopped_until; }

  [[nodiscard]] bool is_up() const { return up_; }

  /// Returns whether it acts as the leader. It may not yet know that its lease has expired.
  [[nodiscard]] bool is_leader() const { return server_.is_up(); }

  /// Returns whether it is serving requests.
  [[nodiscard]] bool answers() const { return is_leader() && lease_->holds(); }
  [[nodiscard]] Server& server() { return server_; }

 private:
  void stand_by();
  void lead(std::uint64_t term, store::BootClock::time_point begun);
  void watch_lead();
  void end_lead();

  const Ground ground_;
  const std::string name_;
  const std::function<void(Sharer&)> told_;
  Outage outage_;
  MemoryReplica replica_;
  Thread standing_;
  Thread renewing_;
  Thread committing_;
  Link standing_link_;
  Link renewing_link_;
  Link committing_link_;
  std::optional<store::LeaderLease> lease_;
  std::optional<store::Health> health_;
  std::optional<store::Retrier> retrier_;
  std::optional<store::SharedLog> log_;
  ContentLink content_link_;
  store::ContentStore files_;
  Server server_;
  bool up_ = false;
  std::uint64_t life_ = 0;
};

}  // namespace vcp::sim
