// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "recorder.hpp"
#include "vcp/base/result.hpp"

namespace vcp::load {

enum class Unit : std::uint8_t { microseconds, per_second, count, percent };

/// A figure on which a threshold can be set.
struct Metric {
  std::string_view name;  ///< the flag, without its dashes
  std::string_view help;
  Unit unit;
  double percentile = 100;
};

inline constexpr auto kMetrics = std::to_array<Metric>({
    {"max-p50", "threshold for the median latency, such as 500us, 50ms or 1.5s", Unit::microseconds,
     50},
    {"max-p90", "threshold for the 90th percentile of latency", Unit::microseconds, 90},
    {"max-p95", "threshold for the 95th percentile of latency", Unit::microseconds, 95},
    {"max-p99", "threshold for the 99th percentile of latency", Unit::microseconds, 99},
    {"max-latency", "threshold for the slowest request", Unit::microseconds},
    {"min-rate", "threshold for the successes per second", Unit::per_second},
    {"max-failures",
     "threshold for failures and for requests that an outage held back, such as 10 or 0.5%; "
     "without it, any failure fails the run",
     Unit::count},
});

/// A limit that every kind of request in a run must keep.
struct Threshold {
  /// Parses the value of a metric's flag. Fails with `invalid`.
  [[nodiscard]] static Result<Threshold> parse(const Metric& metric, std::string_view text);

  /// Returns the figure that is limited, or nothing if there is no sample to take it from.
  [[nodiscard]] std::optional<double> measure(const Recorder& recorder) const;

  /// Returns whether the figure keeps the limit. A missing figure does not.
  [[nodiscard]] bool admits(std::optional<double> figure) const;

  Metric metric;
  Unit unit;
  double limit;
};

/// Returns the unit's name in JSON.
[[nodiscard]] std::string_view name_of(Unit unit);

/// Formats a figure with its unit, such as "1.25 ms".
[[nodiscard]] std::string for_people(double figure, Unit unit);

}  // namespace vcp::load
