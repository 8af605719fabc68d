// SPDX-License-Identifier: Apache-2.0
#include "metrics.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <ranges>

#include "vcp/base/json.hpp"
#include "vcp/base/text/plain_text.hpp"

namespace vcp::server {
namespace {

/// Quotes a field as RFC 4180 requires, and keeps spreadsheets from running it as a formula.
std::string csv_field(std::string_view text) {
  std::string field = text.find_first_of("=+-@") == 0 ? "'" : "";
  for (const char c : text) field.append(c == '"' ? 2 : 1, c);
  return text.find_first_of("\",;") == std::string_view::npos ? field : '"' + field + '"';
}

template <class Report>
FlCounts count_reporters(const std::vector<Report>& reports) {
  FlCounts counts;
  for (const Report& report : reports) {
    for (const auto& [name, value] : report.metrics) ++counts[name];
  }
  return counts;
}

/// Nobody knows whose values are in a secure mean, so it takes three clients to be sure of two
/// others. The total of the samples goes too, because it falls by the size of a client that leaves.
void hide_secure_sums(FlRound& round) {
  std::erase_if(round.metric_clients, [](const auto& count) { return count.second < 3; });
  std::erase_if(round.metrics,
                [&round](const auto& mean) { return !round.metric_clients.contains(mean.first); });
  round.secure.reset();
  round.clients.clear();
}

/// Names each count after its phase and metric, so that no reader takes it for that metric.
void add_coverage(FlMetrics& coverage, const std::string& phase, const FlMetrics& means,
                  const FlCounts& counts, std::uint64_t most) {
  for (const auto& [name, mean] : means) {
    const auto count = counts.find(name);
    const bool is_known = count != counts.end();
    coverage.emplace(phase + '.' + name + (is_known ? ".clients" : ".clients_at_most"),
                     static_cast<double>(is_known ? count->second : most));
  }
}

}  // namespace

bool is_metric_name(std::string_view name) {
  return !name.empty() && name.size() <= kMaxFlMetricNameBytes && plain_text(name) == name;
}

ReportedMetrics read_metrics(const std::map<std::string, std::string>& metadata) {
  ReportedMetrics metrics;
  for (const auto& [name, text] : metadata) {
    const char* const last = text.data() + text.size();
    double value = 0;
    const auto [end, error] = std::from_chars(text.data(), last, value);
    const bool is_number = !text.empty() && end == last;
    // These two are always meant as metrics, and others must not crowd them out.
    const bool is_standard = name == "loss" || name == "accuracy";
    if (name == "num_samples" || !(is_number || is_standard)) continue;
    const bool is_finite = is_number && error == std::errc{} && std::isfinite(value);
    if (is_finite && is_metric_name(name) && (is_standard || metrics.kept.size() < kMaxFlMetrics)) {
      metrics.kept.emplace(name, value);
    } else if (metrics.ignored.size() < kMaxFlMetrics) {
      metrics.ignored.push_back(name.substr(0, kMaxFlMetricNameBytes));
    }
  }
  return metrics;
}

FlCounts metric_clients(const FlRound& round) {
  return round.secure ? round.metric_clients : count_reporters(round.clients);
}

FlCounts metric_clients(const std::vector<FlEvaluation>& evaluations) {
  const bool is_joint = evaluations.size() == 1 && evaluations.front().client.empty();
  return is_joint ? evaluations.front().metric_clients : count_reporters(evaluations);
}

std::uint64_t count_evaluators(const std::vector<FlEvaluation>& evaluations) {
  std::uint64_t count = 0;
  for (const FlEvaluation& each : evaluations) count += each.count;
  return count;
}

void hide_others(FlRound& round, std::string_view client) {
  if (round.secure) return hide_secure_sums(round);
  // Rounds stored by release 0.2.0 do not say who reported a metric, so all are assumed to have.
  const bool names_reporters = std::ranges::any_of(
      round.clients, [](const FlRound::Member& member) { return !member.metrics.empty(); });
  std::map<std::string, std::size_t> others;
  for (const FlRound::Member& member : round.clients) {
    if (member.client == client) continue;
    for (const auto& [name, value] : names_reporters ? member.metrics : round.metrics)
      ++others[name];
  }
  // While the round is open, each change of a mean would reveal the newest client's value.
  const bool is_open = round.closed_at == Time{};
  for (const auto& [name, count] : others) {
    if (is_open || count == 1) round.metrics.erase(name);
  }
  std::erase_if(round.clients,
                [client](const FlRound::Member& member) { return member.client != client; });
}

std::string render_round_event(const FlRound& round, const std::optional<double>& epsilon) {
  const FlCounts counts = metric_clients(round);
  FlMetrics figures;
  for (const auto& [name, value] : round.metrics | std::views::take(kMaxFlMetrics)) {
    figures[name] = value;
    const auto count = counts.find(name);
    if (count == counts.end() || count->second < round.count) {
      add_coverage(figures, "training", {{name, value}}, counts, round.count);
    }
  }
  if (round.clipped_values() > 0) {
    figures["clipped_values"] = static_cast<double>(round.clipped_values());
  }
  std::string text;
  json::Writer writer(text);
  writer.begin_object().member("clients", round.count);
  for (const auto& [name, value] : figures) {
    if (name != "clients" && name != "epsilon_spent") writer.member(name, value);
  }
  if (epsilon) writer.member("epsilon_spent", *epsilon);
  writer.end_object();
  return text;
}

void FlEvaluators::add(const std::vector<FlEvaluation>& evaluations) {
  for (const FlEvaluation& each : evaluations) {
    for (const auto& [metric, value] : each.metrics) names_[metric].insert(each.client);
  }
  for (const auto& [metric, count] : metric_clients(evaluations)) {
    counts_[metric] = std::max<std::uint64_t>({counts_[metric], count, names_[metric].size()});
  }
}

void FlEvaluators::append_missing(std::string& csv, std::uint64_t round,
                                  const std::vector<FlEvaluation>& evaluations) const {
  for (const auto& [metric, count] : metric_clients(evaluations)) {
    const auto all = counts_.find(metric);
    if (all == counts_.end() || all->second <= count) continue;
    csv += std::to_string(round) + ",partial_evaluation,," +
           csv_field(metric + ".missing_clients") + ',' + std::to_string(all->second - count) +
           '\n';
  }
}

void append_metrics_csv(std::string& csv, const FlRound& round,
                        const std::vector<FlEvaluation>& evaluations, bool with_clients) {
  const auto add = [&](const char* phase, std::string_view client, const FlMetrics& metrics) {
    if (!client.empty() && !with_clients) return;
    for (const auto& [name, value] : metrics) {
      csv += std::to_string(round.round) + ',' + phase + ',' + csv_field(client) + ',' +
             csv_field(name) + ',';
      json::Writer(csv).number(value);
      csv += '\n';
    }
  };
  add("training", "", round.metrics);
  for (const FlRound::Member& member : round.clients)
    add("training", member.client, member.metrics);
  const FlMetrics evaluated = mean_metrics(evaluations);
  add("evaluation", "", evaluated);
  for (const FlEvaluation& each : evaluations) {
    if (!each.client.empty()) add("evaluation", each.client, each.metrics);
  }
  FlMetrics coverage;
  add_coverage(coverage, "training", round.metrics, metric_clients(round), round.count);
  add_coverage(coverage, "evaluation", evaluated, metric_clients(evaluations),
               count_evaluators(evaluations));
  if (round.secure) coverage.emplace("clipped_values", static_cast<double>(round.clipped_values()));
  add("coverage", "", coverage);
}

}  // namespace vcp::server
