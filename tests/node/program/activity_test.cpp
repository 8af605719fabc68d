// SPDX-License-Identifier: Apache-2.0
#include "program/activity.hpp"

#include <gtest/gtest.h>

namespace vcp::node {
namespace {

using std::chrono::milliseconds;

Run run_of(const std::string& owner, int minute, std::uint64_t gas = 1) {
  const Time ended{std::chrono::minutes(minute)};
  return {.task_id = "task-" + std::to_string(minute),
          .owner = owner,
          .module_id = "sha256:00",
          .began = ended,
          .status = "ok",
          .cost = {.tasks = 1, .time = milliseconds(250), .gas = gas, .last = ended}};
}

TEST(Activity, AddsUpWhatEachOwnerCost) {
  Activity activity;
  activity.add(run_of("alice", 1, 10));
  activity.add(run_of("bob", 2, 20));
  activity.add(run_of("alice", 3, 30));
  const Cost& alice = activity.owners.at("alice");
  EXPECT_EQ(alice.tasks, 2U);
  EXPECT_EQ(alice.time, milliseconds(500));
  EXPECT_EQ(alice.gas, 40U);
  EXPECT_EQ(alice.last, Time(std::chrono::minutes(3)));
  EXPECT_EQ(activity.latest.front().task_id, "task-3");
}

TEST(Activity, StaysBoundedAndForgetsNoCost) {
  Activity activity;
  const int owners = static_cast<int>(Activity::kMaxOwners) + 50;
  for (int i = 0; i < owners; ++i) activity.add(run_of("owner-" + std::to_string(i), i));
  EXPECT_LE(activity.owners.size(), Activity::kMaxOwners + 1);
  EXPECT_EQ(activity.latest.size(), Activity::kMaxLatest);
  EXPECT_TRUE(activity.owners.contains("owner-" + std::to_string(owners - 1)));
  EXPECT_FALSE(activity.owners.contains("owner-0"));
  std::uint64_t tasks = 0;
  for (const auto& [owner, cost] : activity.owners) tasks += cost.tasks;
  EXPECT_EQ(tasks, static_cast<std::uint64_t>(owners));
}

TEST(Activity, GasDoesNotOverflow) {
  Activity activity;
  activity.add(run_of("alice", 1, UINT64_MAX));
  activity.add(run_of("alice", 2, UINT64_MAX));
  EXPECT_EQ(activity.owners.at("alice").gas, UINT64_MAX);
}

TEST(Activity, ReadsWhatItWrites) {
  Activity activity{
      .node_id = "garage", .coordinator = "https://vcp.example", .state = "takes work"};
  activity.add(run_of("alice", 1, 10));
  activity.running.emplace(7, node::Run{.task_id = "t", .owner = "bob", .module_id = "sha256:01"});
  const auto read = Activity::parse(activity.to_json());
  ASSERT_TRUE(read);
  EXPECT_EQ(read->to_json(), activity.to_json());
  EXPECT_EQ(read->owners.at("alice").gas, 10U);
}

TEST(Activity, KeepsTheRestIfAMemberHasTheWrongType) {
  const auto read = Activity::parse(R"({"node_id": null, "running": [7], "latest": [],
      "owners": [{"owner": "alice", "tasks": 2, "gas": "much"}]})");
  ASSERT_TRUE(read);
  EXPECT_EQ(read->owners.at("alice").tasks, 2U);
  EXPECT_EQ(read->owners.at("alice").gas, 0U);
}

TEST(Activity, DropsTheLimitsThatAnEarlierReleaseAddedForTraps) {
  const auto read = Activity::parse(R"({"running": [], "latest": [], "owners": [
      {"owner": "trapped", "time_ms": 40, "gas": 2000000000000123},
      {"owner": "busy", "time_ms": 400000000, "gas": 2000000000000123}]})");
  ASSERT_TRUE(read);
  EXPECT_EQ(read->owners.at("trapped").gas, 123U);
  EXPECT_EQ(read->owners.at("busy").gas, 2'000'000'000'000'123U);
}

TEST(Activity, SaysWhyJsonIsMalformed) {
  const std::string message = Activity::parse("[1 2]").error().message;
  EXPECT_TRUE(message.starts_with("malformed JSON: parse error at line 1, column 4")) << message;
  EXPECT_TRUE(message.ends_with("expected ']'")) << message;
}

TEST(Activity, RefusesOtherFiles) {
  for (const char* text : {"", "{}", "[1]", R"({"owners": 1})"}) {
    EXPECT_FALSE(Activity::parse(text)) << text;
  }
}

TEST(Activity, KeepsTheProgressOfAStretch) {
  Activity activity;
  activity.running[0].stretch = StretchProgress{.from_gas = 100, .gas = 150, .until_gas = 300};
  const auto read = Activity::parse(activity.to_json());
  ASSERT_TRUE(read);
  EXPECT_EQ(read->running.at(0).stretch.value().percent(), 25U);
  EXPECT_EQ((StretchProgress{.gas = 7, .until_gas = 5}.percent()), 100U);
}

}  // namespace
}  // namespace vcp::node
