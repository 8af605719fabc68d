// SPDX-License-Identifier: Apache-2.0
#include "outages.hpp"

#include <algorithm>
#include <chrono>

namespace vcp::load {

void Outages::note_absence(Moment since, Moment now, const std::string& reason) {
  if (!is_absent() && all_.size() < kMaxCount) {
    const Moment start = all_.empty() ? since : std::max(since, all_.back().end);
    all_.push_back({.start = start, .end = now, .reason = reason});
  }
  all_.back().end = now;
  all_.back().has_ended = false;
}

void Outages::note_presence(Moment now, std::uint64_t omitted) {
  if (!is_absent()) return;
  all_.back().end = now;
  all_.back().has_ended = true;
  all_.back().omitted += omitted;
}

void Outages::note_success(Moment due, Moment sent) {
  const auto outage = std::ranges::upper_bound(all_, due, {}, &Outage::end);
  if (outage != all_.end() && outage->end <= sent) ++outage->delayed;
}

void Outages::estimate_omitted(std::uint64_t sent, Moment start, Moment end) {
  const auto length_of = [end](const Outage& outage) -> std::chrono::duration<double> {
    return std::min(outage.end, end) - std::min(outage.start, end);
  };
  std::chrono::duration<double> reachable = end - start;
  for (const Outage& outage : all_) reachable -= length_of(outage);
  if (reachable.count() <= 0) return;
  for (Outage& outage : all_) {
    const auto expected =
        static_cast<std::uint64_t>(static_cast<double>(sent) * (length_of(outage) / reachable));
    outage.omitted = expected - std::min(expected, outage.delayed);
  }
}

}  // namespace vcp::load
