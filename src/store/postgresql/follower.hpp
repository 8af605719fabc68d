// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "postgresql/boot_clock.hpp"
#include "postgresql/replica.hpp"
#include "postgresql/shared_tables.hpp"
#include "vcp/base/random.hpp"

namespace vcp::store {

/// A coordinator that stands by: follows the log, and takes over from a leader that gives no sign
/// of life any more.
class Follower {
 public:
  /// Told of each leader that is read; an error ends the wait.
  using Check = std::function<Result<>(const Leader&)>;

  /// `url` is where others find this coordinator.
  Follower(SharedTables& tables, const BootClock& clock, Random& random, Replica& replica,
           std::string url, Check check);

  /// Takes in what is new; to be called every `kBetweenLooks`. True if this coordinator leads now,
  /// with all that was acknowledged in its copy.
  [[nodiscard]] Result<bool> look(bool may_lead = true);

  /// The term that it leads, and when it asked for that.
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
  Leader last_;                                 ///< what the database said
  std::optional<BootClock::time_point> since_;  ///< when it said so first
  BootClock::time_point asked_;
};

inline constexpr BootClock::duration kBetweenLooks{200};

}  // namespace vcp::store
