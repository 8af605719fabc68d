// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "records/training/records.hpp"
#include "vcp/base/random.hpp"

namespace vcp::server {

/// The maximum number of clients that one job remembers.
inline constexpr std::size_t kMaxFlSites = 100'000;

/// The clients of a job: who has announced itself, who is drawn, and how often each has counted.
///
/// As with leases, the renewals of an announcement are kept in memory only, and each announcement
/// gets a full term after a restart.
class FlRoster {
 public:
  using Names = std::set<std::string>;

  [[nodiscard]] const std::map<std::string, FlSite>& sites() const { return sites_; }

  /// These return the announced clients whose update the open round lacks, split by the draw.
  [[nodiscard]] const Names& drawn() const { return drawn_; }
  [[nodiscard]] const Names& undrawn() const { return undrawn_; }

  [[nodiscard]] bool has_sent(const std::string& client) const { return sent_.contains(client); }

  /// Returns when the next announcement runs out, or Time::max() if there is none.
  [[nodiscard]] Time next_expiry() const;

  /// Fails with `no_space` if the client is new and the roster is full.
  [[nodiscard]] Result<> check_room(const std::string& client) const;

  void restore(const FlSite& site, Time now);

  /// Starts or renews a client's announcement. A term of zero ends it.
  void announce(const std::string& client, Duration term, Time now);

  /// Ends the announcements that have run out.
  void expire(Time now);
  void follow_clock(Duration by);

  /// Gives each announcement a full term.
  void renew_all(Time now);

  /// Begins a round for which no client has sent an update.
  void open_round(std::uint64_t round);

  /// Draws clients uniformly, until drawn() has `places` of them or no others are left.
  void draw(std::uint64_t places, Random& random);

  void note_sent(const FlUpdate& update);
  void note_counted(const std::string& client);
  void note_evaluated(const std::string& client, std::uint64_t round);

  /// Returns the clients whose records have changed since the last call.
  [[nodiscard]] Names take_changed() { return std::exchange(changed_, {}); }

 private:
  /// Returns a client's record, which it creates if necessary, and marks it as changed.
  FlSite& change(const std::string& client);

  /// Puts a client into `drawn_`, `undrawn_` or neither.
  void classify(const FlSite& site);

  std::map<std::string, FlSite> sites_;
  std::map<std::string, Time> expiries_;  // one for each announced client
  std::set<std::pair<Time, std::string>> by_expiry_;
  std::uint64_t round_ = 0;
  Names drawn_;
  Names undrawn_;
  Names sent_;
  Names changed_;
};

}  // namespace vcp::server
