// SPDX-License-Identifier: Apache-2.0
#include "recorder.hpp"

#include <algorithm>

#include "vcp/base/text/utf8_text.hpp"

namespace vcp::load {

void Recorder::answered(Moment due, Moment now) {
  add_latency(due, now);
  ++count_;
  ++interval_at(now).answered;
  stall_ = std::max(stall_, now - std::max(due, last_));
  lasted_until(now);
}

void Recorder::failed(const std::string& reason, std::uint64_t count) {
  if (count > 0) failures_[reason] += count;
  failure_count_ += count;
}

void Recorder::record(const std::optional<Failure>& failure, Moment due, Moment now) {
  if (!failure) return answered(due, now);
  constexpr std::size_t kMaxExampleBytes = 300;
  failed(failure->reason);
  if (!failure->example.empty()) {
    examples_.try_emplace(failure->reason, utf8_prefix(failure->example, kMaxExampleBytes));
  }
  if (failure->is_unfinished) add_latency(due, now);
  lasted_until(now);
}

void Recorder::add_latency(Moment due, Moment now) {
  latency_.record(now - due);
  interval_at(due).latency.record(now - due);
}

std::optional<std::chrono::nanoseconds> Recorder::longest_stall() const {
  if (stall_ < std::chrono::seconds(1)) return std::nullopt;
  return stall_;
}

std::chrono::nanoseconds Recorder::corrected_percentile(double percent) const {
  const std::chrono::nanoseconds measured = latency_.percentile(percent);
  if (!is_closed_loop_ || !longest_stall()) return measured;
  const auto tolerated =
      std::chrono::duration_cast<std::chrono::nanoseconds>(elapsed() * (1 - percent / 100));
  return std::max(measured, stall_ - tolerated);
}

double Recorder::rate() const {
  const std::chrono::duration<double> seconds = elapsed();
  return seconds.count() > 0 ? static_cast<double>(count_) / seconds.count() : 0;
}

Recorder::Interval& Recorder::interval_at(Moment moment) {
  const auto since_start = std::max(moment - start_, Clock::duration::zero());
  while (since_start >= length_ * kMaxIntervals) halve();
  const auto index = static_cast<std::size_t>(since_start / length_);
  if (index >= intervals_.size()) intervals_.resize(index + 1);
  return intervals_[index];
}

void Recorder::halve() {
  length_ *= 2;
  for (std::size_t i = 0; i < intervals_.size(); ++i) {
    if (i % 2 == 0) {
      if (i > 0) intervals_[i / 2] = std::move(intervals_[i]);
    } else {
      intervals_[i / 2].latency.add(intervals_[i].latency);
      intervals_[i / 2].answered += intervals_[i].answered;
    }
  }
  intervals_.resize((intervals_.size() + 1) / 2);
}

}  // namespace vcp::load
