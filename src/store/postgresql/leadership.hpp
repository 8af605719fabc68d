// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>

#include "postgresql/boot_clock.hpp"
#include "postgresql/shared_tables.hpp"

namespace vcp::store {

/// A leader's right ends so long after it sent its last renewal that was confirmed.
inline constexpr BootClock::duration kRightLasts{4'000};

/// Whoever has seen no renewal for so long takes over. The leader sent the last one before anybody
/// could see it, so that its right has ended by then; the rest is for clocks that go wrong.
inline constexpr BootClock::duration kSilenceBeforeTakeOver{4'400};

inline constexpr BootClock::duration kBetweenRenewals{500};

/// The right to lead during one term, for as long as somebody renews it and the database confirms
/// that.
class Leadership {
 public:
  /// `term` was begun in the database by a statement that was sent at `begun`.
  Leadership(const BootClock& clock, std::uint64_t term, BootClock::time_point begun)
      : clock_(clock), term_(term), until_(begun + kRightLasts) {}

  /// Whether the right stands: nobody else can lead yet. Once false, it stays false. Any thread.
  [[nodiscard]] bool holds() const;

  /// Ends the right, as when the database tells of another leader. Any thread.
  void lose() { until_ = BootClock::time_point::min(); }

  [[nodiscard]] std::uint64_t term() const { return term_; }

  /// To be called every `kBetweenRenewals`.
  [[nodiscard]] Result<> renew(SharedTables& tables);

  /// Ends the right, and has others take over at once.
  void resign(SharedTables& tables);

 private:
  const BootClock& clock_;
  const std::uint64_t term_;
  mutable std::atomic<BootClock::time_point> until_;
};

}  // namespace vcp::store
