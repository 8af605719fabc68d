// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "histogram.hpp"
#include "outages.hpp"
#include "responses.hpp"
#include "schedule.hpp"

namespace vcp::load {

[[nodiscard]] inline double seconds_of(std::chrono::nanoseconds value) {
  return std::chrono::duration<double>(value).count();
}

[[nodiscard]] inline double microseconds(std::chrono::nanoseconds value) {
  return std::chrono::duration<double, std::micro>(value).count();
}

/// The outcomes of the requests of one kind, as a whole and over time.
class Recorder {
 public:
  /// A part of the time since the start.
  struct Interval {
    Histogram latency;           ///< of the requests that were due in it
    std::uint64_t answered = 0;  ///< in it, whenever they were due
  };

  /// Past this many intervals two are made one, so that a run of any length has a picture.
  static constexpr std::size_t kMaxIntervals = 256;

  /// In a closed loop, each request is sent only when an earlier one has been answered.
  Recorder(std::string name, Moment start, bool is_closed_loop = false)
      : name_(std::move(name)), start_(start), is_closed_loop_(is_closed_loop) {}

  void answered(Moment due, Moment now);
  void failed(const std::string& reason, std::uint64_t count = 1);

  /// Records a success or a failure. Quick refusals would flatter the latencies, and so would
  /// leaving out what never finished, so only the latter failures enter them.
  void record(const std::optional<Failure>& failure, Moment due, Moment now);

  /// Extends the time over which the rate is taken.
  void lasted_until(Moment moment) { last_ = std::max(last_, moment); }

  [[nodiscard]] Moment start() const { return start_; }
  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] const Histogram& latency() const { return latency_; }
  [[nodiscard]] std::uint64_t count() const { return count_; }  ///< successes only
  [[nodiscard]] std::uint64_t failure_count() const { return failure_count_; }
  [[nodiscard]] std::uint64_t total() const { return count_ + failure_count_; }

  /// By what went wrong: "status 503", "timed out".
  [[nodiscard]] const std::map<std::string, std::uint64_t>& failures() const { return failures_; }

  /// Returns the first explanation of each failure that has one.
  [[nodiscard]] const std::map<std::string, std::string>& examples() const { return examples_; }

  [[nodiscard]] Outages& outages() { return outages_; }
  [[nodiscard]] const Outages& outages() const { return outages_; }

  /// Returns the longest time in which requests waited and none was answered, if it reaches a
  /// second.
  [[nodiscard]] std::optional<std::chrono::nanoseconds> longest_stall() const;

  /// Returns a percentile of the latency. A closed loop sends nothing during a stall, so this is at
  /// least what evenly spread requests would have suffered from the longest one.
  [[nodiscard]] std::chrono::nanoseconds corrected_percentile(double percent) const;

  /// From the start to the last answer or failure.
  [[nodiscard]] std::chrono::nanoseconds elapsed() const { return last_ - start_; }

  /// Answers a second, over `elapsed`.
  [[nodiscard]] double rate() const;

  [[nodiscard]] const std::vector<Interval>& intervals() const { return intervals_; }
  [[nodiscard]] std::chrono::nanoseconds interval_length() const { return length_; }

 private:
  Interval& interval_at(Moment moment);
  void add_latency(Moment due, Moment now);
  void halve();

  std::string name_;
  Moment start_;
  bool is_closed_loop_;
  Moment last_ = start_;
  Histogram latency_;
  std::uint64_t count_ = 0;
  std::map<std::string, std::uint64_t> failures_;
  std::uint64_t failure_count_ = 0;
  std::map<std::string, std::string> examples_;
  Outages outages_;
  std::chrono::nanoseconds stall_{0};
  std::chrono::nanoseconds length_ = std::chrono::milliseconds(10);
  std::vector<Interval> intervals_;
};

}  // namespace vcp::load
