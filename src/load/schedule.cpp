// SPDX-License-Identifier: Apache-2.0
#include "schedule.hpp"

#include <algorithm>
#include <cmath>

namespace vcp::load {

std::optional<Ticket> Schedule::next(Moment now) {
  const Ticket ticket{.number = taken_, .due = due(now)};
  if (taken_ >= bounds_.count) return std::nullopt;
  if (bounds_.duration && ticket.due >= start_ + *bounds_.duration) return std::nullopt;
  ++taken_;
  return ticket;
}

std::uint64_t Schedule::remaining() const {
  std::uint64_t total = bounds_.count;
  if (bounds_.duration) {
    const double seconds = std::chrono::duration<double>(*bounds_.duration).count();
    total =
        std::min(total, static_cast<std::uint64_t>(std::ceil(seconds * bounds_.rate.value_or(0))));
  }
  return total - std::min(total, taken_);
}

Moment Schedule::due(Moment now) const {
  if (!bounds_.rate) return now;
  const std::chrono::duration<double> offset(static_cast<double>(taken_) / *bounds_.rate);
  return start_ + std::chrono::duration_cast<Clock::duration>(offset);
}

}  // namespace vcp::load
