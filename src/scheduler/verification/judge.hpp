// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "clock.hpp"
#include "records/nodes.hpp"
#include "rules/comparison.hpp"
#include "timers.hpp"
#include "vcp/scheduler/reports.hpp"
#include "vcp/scheduler/settings.hpp"
#include "vcp/scheduler/status.hpp"

namespace vcp::scheduler {

/// Accepts or rejects the open results of a task, and credits or blames their nodes. No node gains
/// trust without the verification that the task requires. The caller decides what happens to the
/// task.
class Judge {
 public:
  Judge(const Settings& settings, const StepClock& clock, Nodes& nodes)
      : settings_(settings), clock_(clock), nodes_(nodes) {}

  /// Accepts `winner` and all results that vote for it, and rejects the rank's other results.
  void decide_rank(Task& task, const NodeResult& winner);

  /// Judges the results of spare copies by the result that `decide_rank` has accepted without them.
  void decide_spare_copies(Task& task);

  /// Accepts the open results of a task that the coordinator is not going to check.
  void accept_open_results(Task& task);

  /// Judges the open results against the coordinator's runs. Returns a failure for each rejection.
  [[nodiscard]] std::vector<Attempt> compare_with_coordinator_runs(Task& task,
                                                                   const Verdict& verdict);

  /// Judges the open result of a task that requires a proof. Returns a failure if it is rejected.
  [[nodiscard]] std::vector<Attempt> apply_proof_check(Task& task, const Verdict& verdict);

  /// Charges the nodes that reported a failure which the coordinator was unable to check.
  void charge_for_undecided(const Task& task, const Verdict& verdict);

  /// Gives a node a cooldown in proportion to the time that it has just cost the coordinator.
  void charge_for_run(const Task& task, const NodeId& node, const Verdict& verdict);

  /// Accepts the open results of a task with checkpoints. Earlier stretches earn no trust, because
  /// a node can make them as short as it likes.
  void accept_ending(Task& task, bool confirmed);

  /// Shortens the probation of the nodes whose open claims the task's rerun has confirmed in full.
  void credit_stretch(const Task& task, RunView truth);

  /// Rejects the open claims on a stretch that contradict `truth`, and returns a failure for each.
  /// All claims are made under the same rules, so none is excused.
  std::vector<Attempt> convict(Task& task, RunView truth, bool by_votes);
  void count_rerun() { ++counts_.rechecked; }

  /// Counts an offence that was found after its task had ended.
  void count_later(const Offence& offence) { counts_.disputed += offence.is_doubt ? 0 : 1; }

  /// Judges a result from a replica whose lease was lost before a quorum agreed without it. A late
  /// result never changes its task, but it counts once for or against its node.
  void judge_late(const Report& report);

  /// Stops waiting for late results whose runs cannot still be in progress.
  void advance();

  /// Returns the counters that concern judgements. The others are zero.
  [[nodiscard]] const TrustCounts& counts() const { return counts_; }

 private:
  using LateRunKey = std::pair<TaskId, NodeId>;

  /// A run whose lease was lost, in a quorum that reached agreement without it. Not durable.
  struct LateRun {
    Epoch epoch{};
    std::vector<NodeResult> voters;  ///< The results that formed the quorum.
    std::uint64_t gas_limit = 0;
    Time until;  ///< When to stop waiting for the run's result.
  };

  void accept(NodeResult& node_result, bool confirmed);
  void reject(const TaskId& task, NodeResult& node_result, Fault fault);
  [[nodiscard]] std::optional<Attempt> compare(Task& task, NodeResult& node_result,
                                               const CoordinatorRun& own);
  void expect_late(const Task& task, const std::vector<NodeResult>& voters);

  const Settings& settings_;
  const StepClock& clock_;
  Nodes& nodes_;
  TrustCounts counts_;
  std::map<LateRunKey, LateRun> late_runs_;
  TimerQueue<LateRunKey> late_run_ends_;
};

}  // namespace vcp::scheduler
