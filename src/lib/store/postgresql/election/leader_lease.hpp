// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>

#include "boot_clock.hpp"
#include "postgresql/shared_tables.hpp"

namespace vcp::store {

/// The duration of a leader's lease, counted from when it sent its last confirmed renewal.
inline constexpr BootClock::duration kLeaseDuration{4'000};

/// A follower takes over after seeing no renewal for this long. A renewal is sent before it can be
/// seen, so the lease has expired by then. The extra time allows for clock drift.
inline constexpr BootClock::duration kTakeoverTimeout{4'400};

inline constexpr BootClock::duration kRenewalInterval{500};

/// The right to lead during one term. It stays valid as long as the database confirms its renewals.
class LeaderLease {
 public:
  /// `begun` is the time at which the statement that started `term` was sent to the database.
  LeaderLease(const BootClock& clock, std::uint64_t term, BootClock::time_point begun)
      : clock_(clock), term_(term), until_(begun + kLeaseDuration) {}

  /// Returns true while no other coordinator can lead. Once false, stays false.
  /// Thread-safe.
  [[nodiscard]] bool holds() const;

  /// Ends the lease, for example when the database reports another leader. Thread-safe.
  void lose() { until_ = BootClock::time_point::min(); }

  [[nodiscard]] std::uint64_t term() const { return term_; }

  /// Extends the lease. Call every `kRenewalInterval`.
  [[nodiscard]] Result<> renew(SharedTables& tables);

  /// Ends the lease and lets another coordinator take over immediately.
  void resign(SharedTables& tables);

 private:
  const BootClock& clock_;
  const std::uint64_t term_;
  mutable std::atomic<BootClock::time_point> until_;
};

}  // namespace vcp::store
