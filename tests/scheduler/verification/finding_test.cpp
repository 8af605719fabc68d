// SPDX-License-Identifier: Apache-2.0
#include "vcp/scheduler/finding.hpp"

#include <memory>
#include <string>
#include <vector>

#include "scheduler/mesh.hpp"

namespace vcp::scheduler {
namespace {

std::shared_ptr<const TaskResult> printing(const std::string& output, std::uint64_t gas = 7) {
  auto result = std::make_shared<TaskResult>();
  result->output_sha256 = sha256(output);
  result->gas_used = gas;
  return result;
}

Task completed_with(const std::string& output, Rules rules = kCurrentRules) {
  Task task;
  task.spec = std::make_shared<const TaskSpec>();
  task.node_results.push_back({.lease = {.node = {"last"}, .granted_at = {}, .screened = true},
                               .detail = {},
                               .result = printing(output),
                               .judgement = Judgement::accepted,
                               .rules = rules});
  return task;
}

OwnResult own_run(const std::string& output, std::uint64_t gas = 7) {
  return {.ranks = {{.result = printing(output, gas)}}};
}

std::vector<std::string> blamed_in(const Finding& finding) {
  std::vector<std::string> nodes;
  nodes.reserve(finding.culprits.size());
  for (const Culprit& each : finding.culprits) nodes.push_back(each.lease.node.value);
  return nodes;
}

/// Returns a wrong result with one checkpoint, for which these nodes have vouched in turn.
Task with_vouchers(const std::vector<std::string>& nodes) {
  Task task = completed_with("lie");
  Stretches stretches;
  stretches.verified.checks.verified.add({.gas = 1, .hash = sha256("state")});
  stretches.verified.checks.fewest_votes = 1;
  for (const std::string& node : nodes) {
    stretches.verified.vouchers.push_back({.node = {node}, .held_at = {}});
  }
  task.stretches = stretches;
  return task;
}

TEST(Finding, BlamesAnotherOutputOrOtherGasUnderTheSameRules) {
  EXPECT_EQ(judge_completed(completed_with("x"), own_run("x")).outcome, CheckOutcome::right);
  for (const OwnResult& own : {own_run("y"), own_run("x", 8)}) {
    const Finding finding = judge_completed(completed_with("x"), own);
    EXPECT_EQ(finding.outcome, CheckOutcome::wrong);
    EXPECT_EQ(blamed_in(finding), std::vector<std::string>{"last"});
  }
}

TEST(Finding, ExcusesWhatOtherRulesExplain) {
  EXPECT_EQ(judge_completed(completed_with("x", {}), own_run("x", 8)).outcome, CheckOutcome::right);
  EXPECT_TRUE(
      judge_completed(completed_with("x", {.has_other_nans = true}), own_run("y")).is_doubt);
  Task of_first_release = completed_with("x", {});
  of_first_release.node_results.front().lease.screened = false;
  const Finding finding = judge_completed(of_first_release, own_run("y"));
  EXPECT_EQ(finding.outcome, CheckOutcome::not_compared);
  EXPECT_TRUE(finding.culprits.empty());
}

TEST(Finding, NeverBlamesANodeThatMayHaveContinuedFromAFalseState) {
  OwnResult own = own_run("truth");
  own.checkpoints.emplace().add({.gas = 1, .hash = sha256("true state")});
  const Finding in_turns = judge_completed(with_vouchers({"first", "last"}), own);
  EXPECT_EQ(in_turns.outcome, CheckOutcome::wrong);
  EXPECT_TRUE(in_turns.culprits.empty());
  EXPECT_EQ(blamed_in(judge_completed(with_vouchers({"first"}), own)),
            std::vector<std::string>{"first"});
}

TEST(Finding, BlamesTheLastNodeIfAllStatesWereRight) {
  const Task task = with_vouchers({"first", "last"});
  OwnResult own = own_run("truth");
  own.checkpoints = task.stretches->verified.checks.verified;
  EXPECT_EQ(blamed_in(judge_completed(task, own)), std::vector<std::string>{"last"});
}

}  // namespace
}  // namespace vcp::scheduler
