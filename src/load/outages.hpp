// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "schedule.hpp"

namespace vcp::load {

/// A time in which the server could not be reached.
struct Outage {
  Moment start;
  Moment end;          ///< the server's return, or else the last attempt to reach it
  std::string reason;  ///< of the first attempt that failed
  bool has_ended = false;
  std::uint64_t delayed = 0;  ///< requests that had to wait for its end, and then succeeded
  std::uint64_t omitted = 0;  ///< requests that it cost, and that are recorded nowhere else

  /// Returns how many requests could not be sent meanwhile, apart from those that failed anyway.
  [[nodiscard]] std::uint64_t held_back() const { return delayed + omitted; }
};

/// The outages that the requests of one kind have met, in the order of time.
class Outages {
 public:
  /// Any further outage prolongs the last one, so that a flapping server cannot fill the memory.
  static constexpr std::size_t kMaxCount = 1'000;

  /// Notes that the server has been out of reach since `since`. Begins or prolongs an outage.
  void note_absence(Moment since, Moment now, const std::string& reason);

  /// Notes that the server was reached, which ends the outage if there is one. `omitted` requests
  /// are then added to it.
  void note_presence(Moment now, std::uint64_t omitted = 0);

  /// Notes a successful request, and counts it as delayed if it had to wait for an outage to end.
  void note_success(Moment due, Moment sent);

  /// Works out the requests that a closed loop would have sent during the outages, from the `sent`
  /// requests of the remaining time between `start` and `end`.
  void estimate_omitted(std::uint64_t sent, Moment start, Moment end);

  [[nodiscard]] std::span<const Outage> all() const { return all_; }

 private:
  [[nodiscard]] bool is_absent() const { return !all_.empty() && !all_.back().has_ended; }

  std::vector<Outage> all_;
};

}  // namespace vcp::load
