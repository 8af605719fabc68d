// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "postgresql/election/boot_clock.hpp"
#include "replica.hpp"
#include "shared_tables.hpp"
#include "vcp/base/random.hpp"

namespace vcp::store {

/// The role of a standby coordinator: follows the log, and takes over when the leader stops
/// renewing its lease.
class Follower {
 public:
  /// A callback invoked each time the leader's state is read. An error aborts that `poll`.
  using Check = std::function<Result<>(const Leader&)>;

  /// `url` is the address that this coordinator advertises when it leads.
  Follower(SharedTables& tables, const BootClock& clock, Random& random, Replica& replica,
           std::string url, Check check);

  /// Applies new log rows and takes over if possible. Call every `kFollowInterval`. Returns true if
  /// this coordinator is now the leader, with every acknowledged commit in its replica.
  [[nodiscard]] Result<bool> poll(bool may_lead = true);

  /// After a takeover, these return the new term and the time at which it was requested.
  [[nodiscard]] std::uint64_t term() const { return last_.term; }
  [[nodiscard]] BootClock::time_point begun() const { return asked_; }

 private:
  [[nodiscard]] Result<> follow();
  [[nodiscard]] Result<bool> take_over();

  SharedTables& tables_;
  const BootClock& clock_;
  Random& random_;
  Replica& replica_;
  const std::string url_;
  const Check check_;
  Leader last_;                                 ///< the leader's state as last read
  std::optional<BootClock::time_point> since_;  ///< when that state was first seen
  BootClock::time_point asked_;
};

inline constexpr BootClock::duration kFollowInterval{200};

}  // namespace vcp::store
