// SPDX-License-Identifier: Apache-2.0
#include "report.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

#include "vcp/base/json.hpp"
#include "vcp/base/text/plain_text.hpp"

namespace vcp::load {
namespace {

struct Percentile {
  std::string_view name;
  double percent;
};

constexpr auto kPercentiles = std::to_array<Percentile>(
    {{"p50", 50}, {"p90", 90}, {"p99", 99}, {"p99.9", 99.9}, {"p99.99", 99.99}});

std::string time_text(Histogram::Value value) {
  return for_people(microseconds(value), Unit::microseconds);
}

void append_text(std::string& text, const Recorder& recorder) {
  const auto out = std::back_inserter(text);
  fmt::format_to(out, "{:<12}{} in {:.3f} s: {:.0f}/s\n", recorder.name(), recorder.count(),
                 seconds_of(recorder.elapsed()), recorder.rate());
  const Histogram& latency = recorder.latency();
  if (latency.count() > 0) {
    fmt::format_to(out, "{:<12}min {}", "", time_text(latency.min()));
    for (const auto& [name, percent] : kPercentiles) {
      fmt::format_to(out, "  {} {}", name, time_text(latency.percentile(percent)));
    }
    fmt::format_to(out, "  max {}\n", time_text(latency.max()));
  }
  for (const auto& [reason, count] : recorder.failures()) {
    fmt::format_to(out, "{:<12}failed: {} × {}\n", "", count, plain_text(reason));
  }
}

void write_latency(json::Writer& json, const Histogram& latency) {
  json.begin_object().member("min", microseconds(latency.min()));
  json.member("mean", microseconds(latency.mean()));
  for (const auto& [name, percent] : kPercentiles) {
    json.member(name, microseconds(latency.percentile(percent)));
  }
  json.member("max", microseconds(latency.max())).end_object();
}

void write_intervals(json::Writer& json, const Recorder& recorder) {
  json.begin_array();
  double start = 0;
  for (const Recorder::Interval& interval : recorder.intervals()) {
    json.begin_object().member("start_seconds", start).member("answered", interval.answered);
    json.member("due", interval.latency.count()).key("latency_us");
    write_latency(json, interval.latency);
    json.end_object();
    start += seconds_of(recorder.interval_length());
  }
  json.end_array();
}

void write_outages(json::Writer& json, const Recorder& recorder) {
  json.begin_array();
  for (const Outage& outage : recorder.outages().all()) {
    json.begin_object().member("start_seconds", seconds_of(outage.start - recorder.start()));
    json.member("seconds", seconds_of(outage.end - outage.start)).member("ended", outage.has_ended);
    json.member("reason", outage.reason).member("held_back", outage.held_back()).end_object();
  }
  json.end_array();
}

void write_recorder(json::Writer& json, const Recorder& recorder) {
  json.begin_object().member("name", recorder.name());
  json.member("count", recorder.count()).member("seconds", seconds_of(recorder.elapsed()));
  json.member("rate", recorder.rate()).key("failures").begin_object();
  for (const auto& [reason, count] : recorder.failures()) json.member(reason, count);
  json.end_object().key("latency_us");
  write_latency(json, recorder.latency());
  json.member("interval_seconds", seconds_of(recorder.interval_length())).key("intervals");
  write_intervals(json, recorder);
  json.key("outages");
  write_outages(json, recorder);
  json.end_object();
}

void write_comparison(json::Writer& json, const Comparison& comparison) {
  const Threshold& threshold = comparison.threshold;
  json.begin_object().member("name", threshold.metric.name).member("request", comparison.request);
  json.member("limit", threshold.limit).member("value", comparison.figure);
  json.member("unit", name_of(threshold.unit)).member("passed", comparison.passed()).end_object();
}

}  // namespace

std::string to_text(const Run& run) {
  std::string text;
  std::chrono::nanoseconds elapsed{0};
  for (const Recorder& recorder : run.recorders) {
    append_text(text, recorder);
    elapsed = std::max(elapsed, recorder.elapsed());
  }
  if (elapsed.count() > 0) {
    text += fmt::format("The harness itself took {:.0f} % of a core.\n",
                        100 * run.cpu.count() / seconds_of(elapsed));
  }
  for (const Comparison& each : comparisons(run)) {
    text += fmt::format("{:<12}{}\n", each.passed() ? "passed" : "MISSED", each.describe());
  }
  return text;
}

std::vector<std::string> describe_outages(const Recorder& recorder) {
  std::vector<std::string> sentences;
  for (const Outage& outage : recorder.outages().all()) {
    const std::string length =
        outage.has_ended ? "for " + time_text(outage.end - outage.start) : "to the end";
    std::string text =
        fmt::format("an outage from {:.1f} s {} ({})", seconds_of(outage.start - recorder.start()),
                    length, outage.reason);
    if (outage.held_back() > 0) {
      text += fmt::format("; --max-failures counts the requests that it held back: {}",
                          outage.held_back());
    }
    sentences.push_back(std::move(text));
  }
  return sentences;
}

std::string to_json(const Run& run) {
  std::string text;
  json::Writer json(text);
  json.begin_object().member("scenario", run.scenario).member("server", run.server);
  json.member("harness_cpu_seconds", run.cpu.count()).key("requests").begin_array();
  for (const Recorder& recorder : run.recorders) write_recorder(json, recorder);
  json.end_array().key("thresholds").begin_array();
  for (const Comparison& each : comparisons(run)) write_comparison(json, each);
  json.end_array().key("errors").begin_array();
  for (const std::string& error : run.errors) json.string(error);
  json.end_array().member("passed", verdict(run) == Exit::passed).end_object();
  return text + "\n";
}

}  // namespace vcp::load
