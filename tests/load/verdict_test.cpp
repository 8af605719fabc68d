// SPDX-License-Identifier: Apache-2.0
#include "verdict.hpp"

#include <gtest/gtest.h>

#include <algorithm>

namespace vcp::load {
namespace {

using namespace std::chrono_literals;

Result<Threshold> threshold_of(std::string_view name, std::string_view text) {
  return Threshold::parse(*std::ranges::find(kMetrics, name, &Metric::name), text);
}

/// Returns requests that each took 10 ms.
Recorder successes(int count) {
  Recorder recorder("submit", Moment());
  for (int i = 0; i < count; ++i) recorder.answered(Moment(), Moment(10ms));
  return recorder;
}

Exit verdict_with(const Recorder& recorder, std::string_view name, std::string_view text) {
  return verdict({.thresholds = {threshold_of(name, text).value()}, .recorders = {recorder}});
}

TEST(Threshold, RefusesWhatCouldBeMisread) {
  for (const char* text : {"50", "", "ms", "-1ms", "nans", "infs", "1,5s", "50 ms"}) {
    EXPECT_FALSE(threshold_of("max-p99", text)) << text;
  }
  for (const char* text : {"0.01", "101%", "-1", "nan%"}) {
    EXPECT_FALSE(threshold_of("max-failures", text)) << text;
  }
  for (const char* text : {"1k", "1,000", "nan"}) {
    EXPECT_FALSE(threshold_of("min-rate", text)) << text;
  }
}

TEST(Verdict, AFigureMayEqualItsLimit) {
  EXPECT_EQ(verdict_with(successes(5), "max-p99", "10ms"), Exit::passed);
  EXPECT_EQ(verdict_with(successes(5), "max-p99", "9999us"), Exit::threshold_missed);
  EXPECT_EQ(verdict_with(successes(5), "min-rate", "500"), Exit::passed);
  EXPECT_EQ(verdict_with(successes(5), "min-rate", "501/s"), Exit::threshold_missed);
}

TEST(Verdict, OnlyAThresholdOnFailuresAllowsAny) {
  Recorder recorder = successes(98);
  recorder.failed("status 503", 2);
  EXPECT_EQ(verdict_with(recorder, "max-p99", "1s"), Exit::failed);
  EXPECT_EQ(verdict_with(recorder, "max-failures", "2"), Exit::passed);
  EXPECT_EQ(verdict_with(recorder, "max-failures", "2%"), Exit::passed);
  EXPECT_EQ(verdict_with(recorder, "max-failures", "1.9%"), Exit::threshold_missed);
}

TEST(Verdict, OnlyAThresholdOnFailuresCountsWhatAnOutageHeldBack) {
  Recorder recorder = successes(98);
  recorder.outages().note_absence(Moment(), Moment(), "refused");
  recorder.outages().note_presence(Moment(1ms), /*omitted=*/2);
  recorder.outages().note_success(Moment(), Moment(1ms));
  EXPECT_EQ(verdict_with(recorder, "max-p99", "1s"), Exit::passed);
  EXPECT_EQ(verdict_with(recorder, "max-failures", "3"), Exit::passed);
  EXPECT_EQ(verdict_with(recorder, "max-failures", "2"), Exit::threshold_missed);
  EXPECT_EQ(verdict_with(recorder, "max-failures", "3%"), Exit::passed);
  EXPECT_EQ(verdict_with(recorder, "max-failures", "2.9%"), Exit::threshold_missed);
}

TEST(Verdict, NoThresholdAllowsAWrongOutput) {
  Recorder recorder = successes(99);
  recorder.failed(kWrongOutput);
  EXPECT_EQ(verdict_with(recorder, "max-failures", "50%"), Exit::failed);
}

TEST(Verdict, AStallInAClosedLoopCountsByItsShareOfTheTime) {
  Recorder recorder("health", Moment(), /*is_closed_loop=*/true);
  for (int i = 0; i < 8'000; ++i) recorder.answered(Moment(i * 1ms), Moment((i + 1) * 1ms));
  recorder.answered(Moment(8s), Moment(10s));
  EXPECT_EQ(verdict_with(recorder, "max-p50", "2ms"), Exit::passed);
  EXPECT_EQ(verdict_with(recorder, "max-p99", "1.89s"), Exit::threshold_missed);
  EXPECT_EQ(verdict_with(recorder, "max-p99", "1.91s"), Exit::passed);
}

TEST(Verdict, ARunWithoutSuccessesNeverPasses) {
  Recorder recorder = successes(0);
  EXPECT_EQ(verdict({}), Exit::failed);
  EXPECT_EQ(verdict({.recorders = {recorder}}), Exit::failed);
  recorder.failed("status 503");
  EXPECT_EQ(verdict_with(recorder, "max-p99", "1m"), Exit::threshold_missed);
  EXPECT_EQ(verdict_with(recorder, "max-failures", "100%"), Exit::failed);
}

TEST(Verdict, UnansweredRequestsWorsenTheLatencyAndTheRate) {
  Recorder recorder = successes(9);
  recorder.record(Failure{.reason = "timed out", .is_unfinished = true}, Moment(), Moment(9s));
  EXPECT_EQ(verdict_with(recorder, "max-p99", "8s"), Exit::threshold_missed);
  EXPECT_EQ(verdict_with(recorder, "min-rate", "2"), Exit::threshold_missed);
}

TEST(Verdict, QuickRefusalsDoNotImproveTheLatency) {
  Recorder recorder = successes(1);
  for (int i = 0; i < 9; ++i)
    recorder.record(Failure{.reason = "status 429"}, Moment(), Moment(1ms));
  EXPECT_EQ(verdict_with(recorder, "max-p50", "5ms"), Exit::threshold_missed);
}

}  // namespace
}  // namespace vcp::load
