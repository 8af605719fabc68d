// SPDX-License-Identifier: Apache-2.0
// Random faults from a seed against the core, with its promises checked after every step.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "vcp/base/random.hpp"
#include "vcp/model/replication.hpp"
#include "vcp/scheduler/scheduler.hpp"

namespace vcp::scheduler {
namespace {

/// A world of unreliable nodes around one core, which is itself killed now and then and restored
/// from what it had made durable.
class World {
 public:
  explicit World(std::uint64_t seed) : random_(seed), scheduler_random_(seed + 1) { boot(); }

  void step() {
    switch (random_.below(13)) {
      case 0:
        return add_node();
      case 1:
        return remove_or_restart_node();
      case 2:
      case 3:
      case 4:
        return submit();
      case 5:
        return beat();
      case 6:
      case 7:
        return poll();
      case 8:
      case 9:
        return report();
      case 10:
        return cancel();
      case 11:
        return verify();
      default:
        if (random_.below(20) == 0) return boot();
        now_ += Duration(static_cast<std::int64_t>(random_.below(20'000)));
    }
  }

  /// What a turn of the writer does.
  void turn() {
    scheduler_->advance(now_);
    scheduler_->place(now_);
    const Changes changes = scheduler_->take_changes(++commit_);
    for (const NodeId& id : changes.removed_nodes) nodes_.erase(id);
    for (const auto& change : changes.nodes) nodes_[change.record->id()] = change.record;
    for (const auto& change : changes.tasks) {
      const TaskPtr& task = change.record;
      const auto before = tasks_.find(task->id);
      if (before != tasks_.end()) {
        ASSERT_FALSE(is_final(before->second->status)) << "an ended task changed";
      }
      tasks_[task->id] = task;
    }
    for (const TaskPtr& task : changes.to_verify) verifying_.push_back(task);
    for (const PollResponse& answer : changes.polls) {
      for (const Offer& offer : answer.offers) {
        ASSERT_TRUE(epochs_.insert(offer.lease.epoch).second) << "an epoch was given twice";
        if (random_.below(5) != 0) held_.push_back(offer);  // or the answer is lost on its way
      }
    }
    if (changes.last_epoch) stored_epoch_ = *changes.last_epoch;
  }

  void check() const {
    Counts counted;
    std::map<NodeId, std::uint32_t> leases;
    std::map<NodeId, std::uint64_t> memory;
    for (const auto& [id, task] : tasks_) {
      counted.pending += task->status == TaskStatus::pending ? 1 : 0;
      counted.running += task->status == TaskStatus::running ? 1 : 0;
      counted.verifying += task->status == TaskStatus::verifying ? 1 : 0;
      ASSERT_EQ(!task->leases.empty(), task->status == TaskStatus::running);
      check_leases(*task);
      if (task->status == TaskStatus::completed) check_answer(*task);
      for (const Lease& lease : task->leases) {
        ++leases[lease.node];
        memory[lease.node] += task->spec->limits.memory_mb;
      }
      ASSERT_EQ(task->status == TaskStatus::failed || task->status == TaskStatus::cancelled,
                task->reason.has_value());
      check_attempts(*task);
    }
    ASSERT_EQ(scheduler_->counts().pending, counted.pending);
    ASSERT_EQ(scheduler_->counts().running, counted.running);
    ASSERT_EQ(scheduler_->counts().verifying, counted.verifying);
    ASSERT_EQ(scheduler_->counts().all_nodes(), nodes_.size());
    for (const auto& [id, node] : nodes_) {
      ASSERT_EQ(node->leases, leases[id]);
      ASSERT_EQ(node->reserved_mb, memory[id]);
      ASSERT_LE(node->leases, node->registration.slots);
      ASSERT_LE(static_cast<double>(node->memory_with(0)),
                node->registration.capabilities.memory_gb * 1024);
    }
  }

  /// No node has two runs of one task that are to be compared or belong to one gang.
  static void check_leases(const Task& task) {
    std::set<NodeId> nodes;
    for (const Lease& lease : task.leases) {
      ASSERT_TRUE(nodes.insert(lease.node).second) << "two runs on one node";
      ASSERT_LT(lease.rank, task.spec->requirements.min_nodes);
    }
  }

  /// Checks that a task is not tried without end. Runs that gave no result use up its retries, and
  /// refuted results use up the replicas or retries of their rank.
  static void check_attempts(const Task& task) {
    const auto has_result = [&task](const Attempt& attempt) {
      return std::ranges::any_of(task.node_results, [&attempt](const NodeResult& result) {
        return result.lease.epoch == attempt.epoch;
      });
    };
    const auto answered =
        static_cast<std::size_t>(std::ranges::count_if(task.failures, has_result));
    const Replication policy = replication_of(task);
    // When its retries went to the same few nodes, a verified task has them again on others.
    const std::size_t retries = task.spec->max_retries;
    const std::size_t more = policy.is_verified() ? std::max<std::size_t>(retries, 1) : 0;
    const std::size_t attempts = 1 + retries + more;
    ASSERT_LE(task.failures.size() - answered, attempts);
    ASSERT_LE(answered, policy.ranks * std::max<std::size_t>(policy.max_replicas, attempts));
  }

  /// What was accepted is what the task asked for: an answer to every rank, none of them disputed,
  /// and as many equal ones as it wanted, unless one that was trusted.
  static void check_answer(const Task& task) {
    const Verification& asked = task.spec->verification;
    for (std::uint32_t rank = 0; rank < task.spec->requirements.min_nodes; ++rank) {
      const NodeResult* accepted = task.accepted(rank);
      ASSERT_NE(accepted, nullptr);
      if (asked.mode == VerificationMode::recheck || task.checks.is_confirmed_by_rerun()) {
        ASSERT_EQ(accepted->result->output_sha256, sha256("truth")) << "a lie passed a recheck";
      }
      if (asked.mode != VerificationMode::quorum || task.checks.is_confirmed_by_rerun()) continue;
      const auto equal = std::ranges::count_if(task.node_results, [&](const NodeResult& answer) {
        return answer.lease.rank == rank && answer.judgement == Judgement::accepted &&
               answer.result->output_sha256 == accepted->result->output_sha256;
      });
      ASSERT_TRUE(equal >= asked.agree || (equal == 1 && accepted->lease.trusted));
    }
    ASSERT_EQ(task.assembled != nullptr, task.spec->requirements.min_nodes > 1);
  }

  /// With good nodes and no more faults, every task comes to its end.
  void settle() {
    held_.clear();
    for (int round = 0; round < 5'000 && unfinished() > 0; ++round) {
      now_ += Duration(5'000);
      for (int i = 0; i < 12; ++i) {
        const std::string saviour = "saviour" + std::to_string(i);
        if (round == 0) register_node(saviour, false);
        static_cast<void>(scheduler_->heartbeat(now_, NodeId{saviour}, {}, {}));
        static_cast<void>(
            scheduler_->poll(PollId{++polls_}, NodeId{saviour}, 8, now_ + Duration(100)));
      }
      turn();
      turn();
      while (!held_.empty()) finish(held_.size() - 1, RunStatus::ok, "truth");
      while (!verifying_.empty()) verify();
      turn();
    }
    ASSERT_EQ(unfinished(), 0U);
  }

  [[nodiscard]] std::size_t ended() const { return tasks_.size() - unfinished(); }

 private:
  /// Starts a core from the durable records, as after a crash.
  void boot() {
    Settings settings;
    settings.owners["eve"] = {.weight = 2, .max_running = 3};
    verifying_.clear();
    scheduler_ = std::make_unique<Scheduler>(std::move(settings), scheduler_random_);
    for (const auto& [id, node] : nodes_) {
      auto stored = std::make_shared<Node>(*node);
      stored->leases = 0;
      stored->reserved_mb = 0;
      scheduler_->restore(std::move(stored));
    }
    for (const auto& [id, task] : tasks_) {
      if (!is_final(task->status)) scheduler_->restore(std::make_shared<Task>(*task));
    }
    scheduler_->restore_epoch(stored_epoch_);
    scheduler_->start(now_);
  }

  void register_node(const std::string& id, bool again) {
    Registration node;
    node.id.value = id;
    node.slots = 1 + static_cast<std::uint32_t>(random_.below(4));
    node.threads = 1 + static_cast<std::uint32_t>(random_.below(node.slots));
    node.capabilities.memory_gb = 4;
    node.safety_policy.max_consecutive_errors = 1'000;
    static_cast<void>(scheduler_->register_node(now_, std::move(node), again));
  }

  void add_node() { register_node("n" + std::to_string(random_.below(6)), false); }

  void remove_or_restart_node() {
    const NodeId id = any_node();
    if (random_.below(2) == 0) {
      static_cast<void>(scheduler_->remove_node(now_, id));
    } else {
      register_node(id.value, true);
    }
  }

  void submit() {
    TaskSpec spec;
    spec.priority = static_cast<std::uint8_t>(random_.below(10));
    spec.max_retries = static_cast<std::uint32_t>(random_.below(4));
    spec.limits.memory_mb = 256U << random_.below(3);
    spec.requirements.max_execution_time_sec = 1 + static_cast<std::uint32_t>(random_.below(60));
    if (random_.below(4) == 0) {
      spec.requirements.min_nodes = 1 + static_cast<std::uint32_t>(random_.below(3));
    }
    spec.verification.mode =
        std::array{VerificationMode::none, VerificationMode::none, VerificationMode::quorum,
                   VerificationMode::recheck}[random_.below(4)];
    spec.verification.adaptive = random_.below(2) == 0;
    spec.owner = std::array{"ada", "bob", "eve"}[random_.below(3)];
    ASSERT_TRUE(scheduler_->submit(now_, std::move(spec)).has_value());
  }

  void beat() {
    const NodeId id = any_node();
    std::vector<LeaseRef> names;
    for (const Offer& offer : held_) {
      if (offer.lease.node == id) names.push_back({offer.task->id, offer.lease.epoch});
    }
    static_cast<void>(scheduler_->heartbeat(now_, id, {}, names));
  }

  void poll() {
    const Time until = now_ + Duration(static_cast<std::int64_t>(random_.below(30'000)));
    const auto max = 1 + static_cast<std::uint32_t>(random_.below(4));
    static_cast<void>(scheduler_->poll(PollId{++polls_}, any_node(), max, until));
  }

  void report() {
    if (held_.empty()) return;
    constexpr std::array kOutcomes{RunStatus::ok,          RunStatus::ok,
                                   RunStatus::trap,        RunStatus::node_error,
                                   RunStatus::handed_back, RunStatus::timeout};
    const std::string answer = random_.below(5) == 0 ? "lie" : "truth";
    // Each draw is a statement, because compilers evaluate arguments in different orders.
    const RunStatus outcome = kOutcomes[random_.below(kOutcomes.size())];
    finish(random_.below(held_.size()), outcome, answer);
  }

  /// What the coordinator does with a task in verification: runs it again, puts it together.
  void verify() {
    if (verifying_.empty()) return;
    const TaskPtr task = verifying_.back();
    verifying_.pop_back();
    Verdict verdict;
    const auto truth = std::make_shared<TaskResult>();
    truth->output_sha256 = sha256("truth");
    for (const std::uint32_t rank : ranks_to_run(*task)) {
      verdict.runs.push_back({.rank = rank, .outcome = RunStatus::ok, .result = truth});
    }
    if (!task->checks.is_rerun_due() && task->spec->requirements.min_nodes > 1) {
      verdict.assembled = std::make_shared<const TaskResult>();
    }
    scheduler_->verified(now_, task->id, verdict);
  }

  void finish(std::size_t which, RunStatus outcome, const std::string& answer) {
    const Offer offer = held_[which];
    // Sometimes the answer is lost and the node will report again.
    if (random_.below(10) != 0) held_.erase(held_.begin() + static_cast<std::ptrdiff_t>(which));
    Report report;
    report.task = offer.task->id;
    report.node = offer.lease.node;
    report.epoch = offer.lease.epoch;
    report.rank = offer.lease.rank;
    report.outcome = outcome;
    report.result.output_sha256 = sha256(answer);
    const auto taken = scheduler_->report(now_, report);
    if (!taken) return;
  }

  void cancel() {
    if (tasks_.empty()) return;
    auto task = tasks_.begin();
    std::advance(task, static_cast<std::ptrdiff_t>(random_.below(tasks_.size())));
    static_cast<void>(scheduler_->cancel(now_, task->first));
  }

  [[nodiscard]] NodeId any_node() {
    if (nodes_.empty()) return NodeId{"nobody"};
    auto node = nodes_.begin();
    std::advance(node, static_cast<std::ptrdiff_t>(random_.below(nodes_.size())));
    return node->first;
  }

  [[nodiscard]] std::size_t unfinished() const {
    return static_cast<std::size_t>(std::ranges::count_if(
        tasks_, [](const auto& entry) { return !is_final(entry.second->status); }));
  }

  SeededRandom random_;
  SeededRandom scheduler_random_;
  std::unique_ptr<Scheduler> scheduler_;
  Time now_{Duration(1'700'000'000'000)};
  std::uint64_t commit_ = 0;
  std::uint64_t polls_ = 0;
  std::map<NodeId, NodePtr> nodes_;
  std::map<TaskId, TaskPtr> tasks_;
  std::vector<Offer> held_;  // what nodes believe to hold
  std::vector<TaskPtr> verifying_;
  std::set<Epoch> epochs_;
  Epoch stored_epoch_{};
};

TEST(Simulation, PromisesHoldUnderRandomFaults) {
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    World world(seed);
    for (int i = 0; i < 1'000; ++i) {
      world.step();
      world.turn();
      world.check();
      if (testing::Test::HasFatalFailure()) return;
    }
    world.settle();
    if (testing::Test::HasFatalFailure()) return;
    EXPECT_GT(world.ended(), 0U);
  }
}

}  // namespace
}  // namespace vcp::scheduler
