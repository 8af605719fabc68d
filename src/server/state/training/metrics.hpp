// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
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

/// Returns the weight of a number of samples: exact, and small enough that no sum overflows.
[[nodiscard]] inline double weight_of_samples(std::uint64_t samples) {
  return static_cast<double>(samples) * 0x1p-70;
}

/// Returns the sample-weighted mean of each metric, over the clients that reported it.
template <class Report>
[[nodiscard]] FlMetrics mean_metrics(const std::vector<Report>& reports) {
  FlMetrics sums;
  std::map<std::string, double> weights;
  for (const Report& report : reports) {
    const double weight = weight_of_samples(report.num_samples);
    for (const auto& [name, value] : report.metrics) {
      sums[name] += weight * value;
      weights[name] += weight;
    }
  }
  for (auto& [name, sum] : sums) sum /= weights[name];
  return sums;
}

/// These return how many clients are behind each mean.
[[nodiscard]] FlCounts metric_clients(const FlRound& round);
[[nodiscard]] FlCounts metric_clients(const std::vector<FlEvaluation>& evaluations);

/// Returns how many clients have evaluated a round, by any metric.
[[nodiscard]] std::uint64_t count_evaluators(const std::vector<FlEvaluation>& evaluations);

/// Removes the other clients from a round, and each mean or sum that would give away one of their
/// values.
void hide_others(FlRound& round, std::string_view client);

/// Returns the figures for the event of a closed round, as a JSON object. A metric that does not
/// cover all `clients` is followed by its own count.
[[nodiscard]] std::string render_round_event(const FlRound& round,
                                             const std::optional<double>& epsilon);

/// The clients that have evaluated any round of a job, by metric.
class FlEvaluators {
 public:
  /// Adds the evaluations of one round.
  void add(const std::vector<FlEvaluation>& evaluations);

  /// Appends a line of the phase `partial_evaluation` for each of a round's means that lacks some
  /// of these clients.
  void append_missing(std::string& csv, std::uint64_t round,
                      const std::vector<FlEvaluation>& evaluations) const;

 private:
  std::map<std::string, std::set<std::string>> names_;
  std::map<std::string, std::uint64_t> counts_;  ///< A secure job has counts, but no names.
};

inline constexpr std::string_view kMetricsCsvHeader = "round,phase,client_id,metric,value\n";

/// Appends a line for each mean of a round and, if `with_clients` is set, for each client's values.
/// Lines of the phase `coverage` follow, which say what the means cover.
void append_metrics_csv(std::string& csv, const FlRound& round,
                        const std::vector<FlEvaluation>& evaluations, bool with_clients);

}  // namespace vcp::server
