// SPDX-License-Identifier: Apache-2.0
#include "metrics.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>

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

void hide_others(FlRound& round, std::string_view client) {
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
  add("evaluation", "", mean_metrics(evaluations));
  for (const FlEvaluation& each : evaluations) {
    if (!each.client.empty()) add("evaluation", each.client, each.metrics);
  }
}

}  // namespace vcp::server
