// SPDX-License-Identifier: Apache-2.0
#include "verdict.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace vcp::load {

std::string Comparison::describe() const {
  return fmt::format("{}: --{} {}, measured {}", request, threshold.metric.name,
                     for_people(threshold.limit, threshold.unit),
                     figure ? for_people(*figure, threshold.unit) : "nothing");
}

std::vector<Comparison> comparisons(const Run& run) {
  std::vector<Comparison> all;
  for (const Recorder& recorder : run.recorders) {
    for (const Threshold& threshold : run.thresholds) {
      all.push_back({recorder.name(), threshold, threshold.measure(recorder)});
    }
  }
  return all;
}

bool has_succeeded(const Run& run, const Recorder& recorder) {
  const auto limits_failures = [](const Threshold& each) {
    return each.metric.unit == Unit::count;
  };
  return recorder.count() > 0 && !recorder.failures().contains(kWrongOutput) &&
         (recorder.failures().empty() || std::ranges::any_of(run.thresholds, limits_failures));
}

Exit verdict(const Run& run) {
  if (!std::ranges::all_of(comparisons(run), &Comparison::passed)) return Exit::threshold_missed;
  const auto succeeded = [&run](const Recorder& each) { return has_succeeded(run, each); };
  const bool is_complete = run.errors.empty() && !run.recorders.empty();
  return is_complete && std::ranges::all_of(run.recorders, succeeded) ? Exit::passed : Exit::failed;
}

}  // namespace vcp::load
