// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "records/training/records.hpp"

namespace vcp::server {

inline constexpr std::size_t kMaxFlMetrics = 256;  ///< per update or evaluation
inline constexpr std::size_t kMaxFlMetricNameBytes = 128;

/// Returns whether `name` is printable, and neither empty nor too long.
[[nodiscard]] bool is_metric_name(std::string_view name);

/// The metrics in the metadata of an update.
struct ReportedMetrics {
  FlMetrics kept;
  std::vector<std::string> ignored;  ///< not finite, badly named, or too many
};

/// Takes every number in `metadata` as a metric, except the update's sample count.
[[nodiscard]] ReportedMetrics read_metrics(const std::map<std::string, std::string>& metadata);

/// Returns the sample-weighted mean of each metric, over the clients that reported it.
template <class Report>
[[nodiscard]] FlMetrics mean_metrics(const std::vector<Report>& reports) {
  constexpr double kScale = 0x1p-70;  // exact, and small enough that no sum overflows
  FlMetrics sums;
  std::map<std::string, double> weights;
  for (const Report& report : reports) {
    const double weight = static_cast<double>(report.num_samples) * kScale;
    for (const auto& [name, value] : report.metrics) {
      sums[name] += weight * value;
      weights[name] += weight;
    }
  }
  for (auto& [name, sum] : sums) sum /= weights[name];
  return sums;
}

/// Removes the other clients from a round, and each mean that would give away one of their values.
void hide_others(FlRound& round, std::string_view client);

inline constexpr std::string_view kMetricsCsvHeader = "round,phase,client_id,metric,value\n";

/// Appends a line for each mean of a round and, if `with_clients` is set, for each client's values.
void append_metrics_csv(std::string& csv, const FlRound& round,
                        const std::vector<FlEvaluation>& evaluations, bool with_clients);

}  // namespace vcp::server
