// SPDX-License-Identifier: Apache-2.0
#include "threshold.hpp"

#include <fmt/format.h>

#include <cmath>
#include <utility>

#include "vcp/base/text/number.hpp"

namespace vcp::load {
namespace {

/// Returns the length of a unit of time in microseconds, or 0 if it is unknown.
double length_of(std::string_view unit) {
  if (unit == "us" || unit == "µs") return 1;
  if (unit == "ms") return 1e3;
  if (unit == "s") return 1e6;
  return unit == "m" ? 60e6 : 0;
}

/// Returns the number or the percentage of requests that failed, or that an outage held back.
double failures_of(const Recorder& recorder, Unit unit) {
  std::uint64_t failures = recorder.failure_count();
  std::uint64_t total = recorder.total();
  for (const Outage& outage : recorder.outages().all()) {
    failures += outage.held_back();
    total += outage.omitted;
  }
  if (unit == Unit::count) return static_cast<double>(failures);
  return 100 * static_cast<double>(failures) / static_cast<double>(total);
}

}  // namespace

Result<Threshold> Threshold::parse(const Metric& metric, std::string_view text) {
  std::string_view suffix = text;
  const double number = take_number<double>(suffix).value_or(-1);
  const bool is_number = number >= 0 && number < 1e15;
  const auto refuse = [&](std::string_view wanted) {
    return fail(Code::invalid, fmt::format("--{}: '{}' is not {}", metric.name, text, wanted));
  };
  if (metric.unit == Unit::microseconds) {
    if (!is_number || length_of(suffix) == 0) return refuse("a time with a unit: us, ms, s or m");
    return Threshold{metric, metric.unit, number * length_of(suffix)};
  }
  if (metric.unit == Unit::per_second) {
    if (!is_number || !(suffix.empty() || suffix == "/s")) return refuse("a number per second");
    return Threshold{metric, metric.unit, number};
  }
  if (is_number && suffix == "%" && number <= 100) return Threshold{metric, Unit::percent, number};
  if (!is_number || !suffix.empty() || number != std::floor(number)) {
    return refuse("a whole number, or a percentage such as 0.5%");
  }
  return Threshold{metric, metric.unit, number};
}

std::optional<double> Threshold::measure(const Recorder& recorder) const {
  if (recorder.total() == 0) return std::nullopt;
  if (metric.unit == Unit::count) return failures_of(recorder, unit);
  if (unit == Unit::per_second) return recorder.rate();
  if (recorder.count() == 0) return std::nullopt;
  return microseconds(recorder.corrected_percentile(metric.percentile));
}

bool Threshold::admits(std::optional<double> figure) const {
  return figure && (unit == Unit::per_second ? *figure >= limit : *figure <= limit);
}

std::string_view name_of(Unit unit) {
  constexpr std::array kNames{"us", "per_second", "count", "percent"};
  return kNames.at(std::to_underlying(unit));
}

std::string for_people(double figure, Unit unit) {
  if (unit == Unit::per_second) return fmt::format("{:g}/s", figure);
  if (unit == Unit::percent) return fmt::format("{:.4g} %", figure);
  if (unit == Unit::count) return fmt::format("{:.0f}", figure);
  if (figure < 1e3) return fmt::format("{:.0f} µs", figure);
  if (figure < 999.5e3) return fmt::format("{:.3g} ms", figure / 1e3);
  if (figure < 100e6) return fmt::format("{:.3g} s", figure / 1e6);
  return fmt::format("{:.0f} s", figure / 1e6);
}

}  // namespace vcp::load
