// SPDX-License-Identifier: Apache-2.0
// One node reports a false outcome, for every combination of claimed outcome, true outcome, mode
// and feature. The table is generated from the enums, so a new outcome is covered automatically and
// a new mode causes a compile error. A second table has a node that misbehaves whenever it can.
#include <array>
#include <memory>
#include <string>
#include <vector>

#include "mesh.hpp"

namespace vcp::scheduler {
namespace {

template <class E>
std::vector<E> all_of() {
  std::vector<E> values;
  for (std::size_t i = 0; i < names_of(E{}).size(); ++i) values.push_back(static_cast<E>(i));
  return values;
}

/// Returns whether the outcome can be the result of a task without checkpoints.
bool is_ending(RunStatus outcome) {
  return is_deterministic(outcome) && outcome != RunStatus::paused;
}

/// Returns settings for the mode under which no single node can decide the result.
std::vector<Verification> strict_settings(VerificationMode mode) {
  switch (mode) {
    case VerificationMode::none:
      return {};
    case VerificationMode::quorum:
      return {{.mode = mode, .adaptive = true},
              {.mode = mode, .agree = 3, .adaptive = false},
              {.mode = mode, .adaptive = false, .referee = true},
              {.mode = mode, .agree = 3, .adaptive = false, .referee = true}};
    case VerificationMode::recheck:
      return {{.mode = mode}};
    case VerificationMode::automatic:
      return {{.mode = mode, .max_wrong = 1e-9}};
    case VerificationMode::proof:
      return {
          {.mode = mode, .proof = ProofRequirement{.circuit = sha256("circuit"), .bind = {"any"}}}};
  }
  return {};
}

enum class Feature : std::uint8_t { plain, gang, files, segments };
constexpr std::array kFeatures{Feature::plain, Feature::gang, Feature::files, Feature::segments};

TaskSpec spec_with(const Verification& verification, Feature feature) {
  TaskSpec spec;
  spec.verification = verification;
  if (feature == Feature::gang) spec.requirements.min_nodes = 2;
  if (feature == Feature::files || feature == Feature::segments) spec.limits.files_bytes = 100;
  if (feature == Feature::segments) spec.segments = 2;
  return spec;
}

/// Does what an honest coordinator does with a task in verification.
void verify(Mesh& mesh, const TaskPtr& task, RunStatus truth) {
  if (task->checks.is_rerun_due()) return mesh.run_again(task, truth, "truth");
  Verdict verdict;
  if (task->verification().mode != VerificationMode::proof) {
    verdict.assembled = task->accepted(0)->result;
  } else if (const Lease& lease = task->accepted_or_open(0)->lease; lease.node.value == "liar") {
    verdict.refused.push_back(
        {.epoch = lease.epoch, .reason = RunStatus::proof_invalid, .detail = "It does not hold."});
  }
  mesh.scheduler().verified(mesh.now(), task->id, verdict);
  mesh.turn();
}

/// A mesh of one liar and honest nodes, whose coordinator runs tasks honestly.
class Trial {
 public:
  Trial(TaskSpec spec, RunStatus truth, RunStatus claim, const std::string& engine = "")
      : truth_(truth), claim_(claim) {
    for (std::size_t i = 0; i < kNodes; ++i) {
      Registration node;
      node.id.value = i == 0 ? "liar" : "honest" + std::to_string(i);
      node.capabilities = {.bandwidth_mbps = 1'000, .cpu_cores = 4, .memory_gb = 16};
      node.engine = engine;
      node.features = {protocol::kFeatures.begin(), protocol::kFeatures.end()};
      nodes_.push_back(mesh_.add_node(std::move(node))->id().value);
    }
    const std::size_t first =
        replication_of(spec).width;  // Few nodes poll at first, so the liar gets a lease.
    task_ = mesh_.submit(std::move(spec));
    for (int round = 0; round < kRounds && !is_final(task()->status); ++round) {
      play_round(round == 0 ? first : kNodes);
    }
  }

  [[nodiscard]] TaskPtr task() const { return mesh_.task(task_); }
  [[nodiscard]] NodePtr liar() const { return mesh_.node("liar"); }
  [[nodiscard]] std::size_t coordinator_runs() const { return own_runs_; }

  [[nodiscard]] std::uint64_t honest_disputed() const {
    std::uint64_t disputed = 0;
    for (std::size_t i = 1; i < kNodes; ++i) disputed += mesh_.node(nodes_[i])->disputed;
    return disputed;
  }

 private:
  static constexpr std::size_t kNodes = 9;
  static constexpr int kRounds = 12;

  void play_round(std::size_t asking) {
    for (std::size_t i = 0; i < asking; ++i) {
      EXPECT_TRUE(mesh_.beat(nodes_[i]).has_value());
      // The liar stops polling after its first claim, so that it cannot receive the retry.
      if (i > 0 || !has_lied_) mesh_.wait_for_lease(nodes_[i], 1, Duration(1'000));
    }
    const std::vector<Offer> offers = mesh_.take_all();
    for (const bool lies : {true, false}) {
      for (const Offer& offer : offers) {
        if ((offer.lease.node.value == "liar") != lies) continue;
        has_lied_ |= lies;
        static_cast<void>(mesh_.report(offer, lies ? claim_ : truth_, lies ? "lie" : "truth"));
      }
    }
    while (task()->status == TaskStatus::verifying) {
      own_runs_ += ranks_to_run(*task()).size();
      verify(mesh_, task(), truth_);
    }
    mesh_.pass(Duration(3'000));
  }

  Mesh mesh_;
  RunStatus truth_;
  RunStatus claim_;
  std::vector<std::string> nodes_;
  TaskPtr task_;
  bool has_lied_ = false;
  std::size_t own_runs_ = 0;
};

void expect_truth(const TaskSpec& spec, RunStatus truth, RunStatus claim, bool names_rules) {
  SCOPED_TRACE(testing::Message() << to_string(spec.verification.mode) << ": the truth is "
                                  << to_string(truth) << ", the claim " << to_string(claim)
                                  << (names_rules ? "" : ", without rules"));
  const Trial trial(spec, truth, claim, names_rules ? "engine/rules-1" : "");
  const TaskPtr task = trial.task();
  ASSERT_EQ(task->status, truth == RunStatus::ok ? TaskStatus::completed : TaskStatus::failed);
  EXPECT_EQ(task->reason.value_or(RunStatus::ok), truth);
  for (const NodeResult& node_result : task->node_results) {
    EXPECT_FALSE(node_result.lease.node.value == "liar" &&
                 node_result.judgement == Judgement::accepted);
  }
  EXPECT_EQ(trial.liar()->valid_in_a_row, 0U);
  EXPECT_EQ(trial.honest_disputed(), 0U);
  EXPECT_LE(trial.coordinator_runs(), spec.requirements.min_nodes);
  if (spec.requirements.min_nodes > 1)
    return;  // Another rank can end the task before it is judged.
  const bool bad_proof =
      spec.verification.mode == VerificationMode::proof && claim == RunStatus::ok;
  const bool excused = !names_rules && !bad_proof && claim != truth &&
                       (claim == RunStatus::stack_overflow || truth == RunStatus::stack_overflow);
  EXPECT_EQ(trial.liar()->disputed, is_ending(claim) && !excused ? 1U : 0U);
}

class EveryOutcome : public testing::TestWithParam<Feature> {};

TEST_P(EveryOutcome, IsCheckedAsTheTaskAsks) {
  for (const VerificationMode mode : all_of<VerificationMode>()) {
    if (mode == VerificationMode::proof && GetParam() != Feature::plain) continue;  // not allowed
    for (const Verification& verification : strict_settings(mode)) {
      for (const RunStatus truth : all_of<RunStatus>()) {
        if (!is_ending(truth)) continue;
        for (const RunStatus claim : all_of<RunStatus>()) {
          for (const bool names_rules : {false, true}) {
            expect_truth(spec_with(verification, GetParam()), truth, claim, names_rules);
          }
        }
      }
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Features, EveryOutcome, testing::ValuesIn(kFeatures));

/// What a faulty node does with every lease, other than to report an outcome.
enum class Misdeed : std::uint8_t { reports, refuses, reloads, leaves, stalls, vanishes };

/// A mesh of one faulty node that is always first to ask for work, and sound nodes that are busy
/// for a while.
class FaultyNode {
 public:
  FaultyNode(TaskSpec spec, bool are_tabs) : mesh_(with_audits()) {
    for (std::size_t i = 0; i < kNodes; ++i) {
      Registration node;
      node.id.value = name(i);
      node.owner = name(i);
      node.capabilities = {.bandwidth_mbps = 1'000, .cpu_cores = 4, .memory_gb = 16};
      node.engine = "engine/rules-1";
      node.features = {protocol::kFeatures.begin(), protocol::kFeatures.end()};
      if (are_tabs) node.features.emplace_back(kTransientFeature);
      mesh_.add_node(std::move(node));
    }
    spec.requirements.max_execution_time_sec = 10;
    task_ = mesh_.submit(std::move(spec));
  }

  /// Returns the task as it ends.
  TaskPtr play(Misdeed misdeed, RunStatus claim) {
    for (int round = 0; round < kRounds && !is_final(task()->status); ++round) {
      for (std::size_t i = 0; i < kNodes; ++i) {
        const bool is_busy = i > 0 && round < kBusyRounds;
        std::vector<LeaseRef> held;
        for (const Lease& lease : task()->leases) {
          if (i == 0 && misdeed == Misdeed::stalls) held.push_back({task_->id, lease.epoch});
        }
        EXPECT_TRUE(mesh_.beat(name(i), {}, held).has_value());
        if (!is_busy) mesh_.wait_for_lease(name(i), 1, Duration(1'000));
      }
      for (const Offer& offer : mesh_.take_all()) {
        if (offer.lease.node.value == name(0)) {
          misbehave(offer, misdeed, claim);
        } else {
          static_cast<void>(mesh_.report(offer, RunStatus::ok, "truth"));
        }
      }
      while (task()->status == TaskStatus::verifying) verify(mesh_, task(), RunStatus::ok);
      mesh_.pass(
          Duration(misdeed == Misdeed::stalls || misdeed == Misdeed::vanishes ? 5'000 : 2'500));
    }
    return task();
  }

 private:
  static constexpr std::size_t kNodes = 8;
  static constexpr int kBusyRounds = 110;  // More than a task has placements.
  static constexpr int kRounds = 200;

  static Settings with_audits() {
    Settings settings;
    settings.audit_budget = 1;
    return settings;
  }

  static std::string name(std::size_t node) {
    return node == 0 ? "liar" : "sound" + std::to_string(node);
  }

  [[nodiscard]] TaskPtr task() const { return mesh_.task(task_); }

  void misbehave(const Offer& offer, Misdeed misdeed, RunStatus claim) {
    if (misdeed == Misdeed::reports) static_cast<void>(mesh_.report(offer, claim, "lie"));
    if (misdeed == Misdeed::refuses) mesh_.refuse(offer, "no room");
    if (misdeed == Misdeed::refuses || misdeed == Misdeed::reloads || misdeed == Misdeed::leaves) {
      const Registration again = mesh_.node(name(0))->registration;
      const bool is_leaving = misdeed == Misdeed::leaves;
      EXPECT_TRUE(
          mesh_.scheduler().register_node(mesh_.now(), again, true, is_leaving).has_value());
    }
  }

  Mesh mesh_;
  TaskPtr task_;
};

void expect_completion(TaskSpec spec, Misdeed misdeed, RunStatus claim = RunStatus::ok) {
  // A task without retries asks to fail at the first result that is refuted.
  spec.max_retries = misdeed == Misdeed::reports && is_ending(claim) ? 1 : 0;
  for (const bool are_tabs : {false, true}) {
    SCOPED_TRACE(testing::Message()
                 << to_string(spec.verification.mode) << ": misdeed " << static_cast<int>(misdeed)
                 << ", the claim " << to_string(claim) << (are_tabs ? ", in tabs" : ""));
    const TaskPtr task = FaultyNode(spec, are_tabs).play(misdeed, claim);
    ASSERT_EQ(task->status, TaskStatus::completed) << task->detail;
    EXPECT_EQ(task->accepted(0)->result->output.bytes, "truth");
  }
}

TEST_P(EveryOutcome, OneFaultyNodeCannotFailAVerifiedTask) {
  using enum Misdeed;
  for (const VerificationMode mode : all_of<VerificationMode>()) {
    if (mode == VerificationMode::proof && GetParam() != Feature::plain) continue;  // not allowed
    for (const Verification& verification : strict_settings(mode)) {
      const TaskSpec spec = spec_with(verification, GetParam());
      for (const RunStatus claim : all_of<RunStatus>()) expect_completion(spec, reports, claim);
      for (const Misdeed each : {refuses, reloads, leaves, stalls, vanishes}) {
        expect_completion(spec, each);
      }
    }
  }
}

TEST(Unverified, TakesEveryOutcomeOnTheNodesWordAndEarnsItNoTrust) {
  for (const RunStatus claim : all_of<RunStatus>()) {
    if (!is_ending(claim)) continue;
    const Trial trial({}, RunStatus::ok, claim);
    EXPECT_EQ(trial.task()->reason.value_or(RunStatus::ok), claim);
    EXPECT_EQ(trial.liar()->valid_in_a_row, 0U);
    EXPECT_EQ(trial.coordinator_runs(), 0U);
  }
}

}  // namespace
}  // namespace vcp::scheduler
