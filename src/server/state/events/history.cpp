// SPDX-License-Identifier: Apache-2.0
#include "history.hpp"

#include <algorithm>

namespace vcp::server {

namespace {

std::int64_t number_of(Time time) { return time.time_since_epoch() / History::kInterval; }

std::size_t place_of(std::int64_t number) {
  return static_cast<std::size_t>(number) % (History::kIntervals * History::kHours);
}

void add_interval(History::Interval& sum, const History::Interval& part) {
  sum.submitted += part.submitted;
  sum.started += part.started;
  sum.completed += part.completed;
  sum.failed += part.failed;
  sum.cancelled += part.cancelled;
  sum.waited += part.waited;
  sum.longest_wait = std::max(sum.longest_wait, part.longest_wait);
}

}  // namespace

void History::submitted(Time at) {
  const MutexLock lock(mutex_);
  ++this->at(at).submitted;
}

void History::started(Time at, Duration waited) {
  const MutexLock lock(mutex_);
  Interval& interval = this->at(at);
  ++interval.started;
  interval.waited += waited;
  interval.longest_wait = std::max(interval.longest_wait, waited);
}

void History::ended(Time at, model::TaskStatus status) {
  const MutexLock lock(mutex_);
  Interval& interval = this->at(at);
  switch (status) {
    case model::TaskStatus::completed:
      ++interval.completed;
      return;
    case model::TaskStatus::failed:
      ++interval.failed;
      return;
    case model::TaskStatus::cancelled:
      ++interval.cancelled;
      return;
    default:
      return;
  }
}

History::Interval& History::at(Time time) {
  const std::int64_t number = number_of(time);
  Slot& slot = slots_[place_of(number)];
  if (slot.number != number) slot = {.number = number, .interval = {}};
  return slot.interval;
}

History::Series History::read(Time now, std::size_t hours) const {
  const auto width = static_cast<std::int64_t>(hours);  // the slots in each returned interval
  const std::int64_t last = number_of(now) / width;
  const std::int64_t earliest = last - static_cast<std::int64_t>(kIntervals) + 1;
  // The clock may have been set back since.
  const std::int64_t first = std::clamp(number_of(begun_) / width, earliest, last);
  Series series{
      .from = Time(first * width * kInterval), .intervals = {}, .length = width * kInterval};
  const MutexLock lock(mutex_);
  for (std::int64_t number = first * width; number < (last + 1) * width; ++number) {
    if (number % width == 0) series.intervals.emplace_back();
    const Slot& slot = slots_[place_of(number)];
    if (slot.number == number) add_interval(series.intervals.back(), slot.interval);
  }
  return series;
}

}  // namespace vcp::server
