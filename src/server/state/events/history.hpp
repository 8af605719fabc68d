// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "vcp/base/description.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/base/time.hpp"
#include "vcp/model/task.hpp"

namespace vcp::server {

/// Task counts and wait times for each interval of the last day, for charts. Uses a fixed amount
/// of memory and is not persisted. Thread-safe.
class History {
 public:
  static constexpr Duration kInterval{30'000};
  static constexpr std::size_t kIntervals = 120;  ///< per hour
  static constexpr std::size_t kHours = 24;

  struct Interval {
    std::uint64_t submitted = 0;
    std::uint64_t started = 0;  ///< first attempts only
    std::uint64_t completed = 0;
    std::uint64_t failed = 0;
    std::uint64_t cancelled = 0;
    Duration waited{};  ///< total time that the started tasks waited
    Duration longest_wait{};
  };

  explicit History(Time begun) : begun_(begun) {}

  void submitted(Time at);
  void started(Time at, Duration waited);
  void ended(Time at, model::TaskStatus status);

  struct Series {
    Time from;                        ///< start of the first interval
    std::vector<Interval> intervals;  ///< contiguous; the last one is still in progress
    Duration length = kInterval;      ///< the length of each interval
  };

  /// Returns the last `hours`, from 1 to kHours, in at most kIntervals intervals.
  [[nodiscard]] Series read(Time now, std::size_t hours = 1) const;

 private:
  struct Slot {
    std::int64_t number = -1;  ///< index of the interval, counted from 1970
    Interval interval;
  };

  /// Returns the interval that contains `time`.
  Interval& at(Time time) VCP_REQUIRES(mutex_);

  const Time begun_;
  mutable Mutex mutex_;
  std::vector<Slot> slots_ VCP_GUARDED_BY(mutex_) = std::vector<Slot>(kIntervals * kHours);
};

template <class Visitor>
void describe(Visitor& visit, const History::Interval& r) {
  const auto started = static_cast<Duration::rep>(std::max<std::uint64_t>(r.started, 1));
  visit(r.submitted, {.name = "submitted"});
  visit(r.started, {.name = "started"});
  visit(r.completed, {.name = "completed"});
  visit(r.failed, {.name = "failed"});
  visit(r.cancelled, {.name = "cancelled"});
  visit(r.waited / started,
        {.name = "mean_wait_ms", .help = "From submission to start, for tasks that started."});
  visit(r.longest_wait, {.name = "longest_wait_ms"});
}

template <class Visitor>
void describe(Visitor& visit, const History::Series& r) {
  visit(r.from, {.name = "from", .help = "The start of the first interval."});
  visit(r.length, {.name = "interval_ms"});
  visit(r.intervals, {.name = "intervals", .help = "Without gaps, oldest first."});
}

}  // namespace vcp::server
