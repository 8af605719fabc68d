// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "scheduler/verification/invariants.hpp"
#include "vcp/base/random.hpp"
#include "vcp/scheduler/scheduler.hpp"

namespace vcp::scheduler {

/// Returns the default settings without audits, which would strike tests at random.
inline Settings without_audits() {
  Settings settings;
  settings.audit_budget = 0;
  return settings;
}

/// A core with a hand on its clock. Each call is followed by what a turn of the writer does.
class Mesh {
 public:
  explicit Mesh(Settings settings = without_audits())
      : settings_(std::move(settings)),
        scheduler_(std::make_unique<Scheduler>(settings_, random_)) {}

  Scheduler& scheduler() { return *scheduler_; }
  [[nodiscard]] Time now() const { return now_; }

  /// Shows the changes of every turn to `observer`.
  void observe(std::function<void(const Changes&)> observer) { observer_ = std::move(observer); }

  /// Replaces the scheduler with one that has only the records of nodes, sets and active tasks.
  void restart() {
    scheduler_ = std::make_unique<Scheduler>(settings_, random_);
    for (const auto& [id, record] : nodes_) {
      auto node = std::make_shared<Node>(*record);
      node->leases = 0;
      node->reserved_mb = node->largest_mb = 0;
      node->in_cooldown = false;
      scheduler_->restore(std::move(node));
    }
    for (const NodePtr& gone : offenders_) scheduler_->restore_offender(*gone);
    for (const auto& [id, record] : sets_) {
      auto set = std::make_shared<Set>(*record);
      set->running = 0;
      scheduler_->restore(std::move(set));
    }
    for (const auto& [id, record] : tasks_) {
      if (!is_final(record->status)) scheduler_->restore(std::make_shared<Task>(*record));
    }
    scheduler_->restore_epoch(last_epoch_);
    scheduler_->start(now_);
    turn();
  }

  void pass(Duration time) {
    now_ += time;
    turn();
  }

  /// Somebody sets the wall clock forward by that.
  void set_clock(Duration by) {
    now_ += by;
    ahead_ += by;
    scheduler_->set_clock_ahead(ahead_);
    turn();
  }

  NodePtr add_node(const std::string& id, std::uint32_t slots = 1, double memory_gb = 16) {
    Registration node;
    node.id.value = id;
    node.owner = "default";
    node.region = "eu";
    node.type = NodeType::compute;
    node.capabilities = {.bandwidth_mbps = 1'000, .cpu_cores = 4, .memory_gb = memory_gb};
    node.slots = slots;
    node.threads = slots;
    return add_node(std::move(node));
  }

  NodePtr add_node(Registration node) {
    auto added = scheduler_->register_node(now_, std::move(node), false);
    EXPECT_TRUE(added.has_value());
    turn();
    return *added;
  }

  /// Adds a node with an owner and, unless `token` is 0, a join token.
  NodePtr add_node_of(const std::string& owner, const std::string& id, std::uint8_t token = 0,
                      std::uint32_t slots = 1) {
    Registration node;
    node.id.value = id;
    node.owner = owner;
    node.capabilities = {.bandwidth_mbps = 1'000, .cpu_cores = 4, .memory_gb = 256};
    node.slots = node.threads = slots;
    if (token != 0) node.joined_with = TokenId{{token}};
    return add_node(std::move(node));
  }

  TaskPtr submit(TaskSpec spec = {}) {
    const auto task = scheduler_->submit(now_, std::move(spec));
    EXPECT_TRUE(task.has_value());
    turn();
    return *task;
  }

  /// What the node is given at once.
  std::vector<Offer> lease(const std::string& node, std::uint32_t max = 1) {
    const PollId poll{++polls_};
    EXPECT_TRUE(scheduler_->poll(poll, NodeId{node}, max, now_).has_value());
    turn();
    pass(Duration::zero());
    return take(poll);
  }

  /// A poll that waits; `take` has its answer.
  PollId wait_for_lease(const std::string& node, std::uint32_t max = 1,
                        Duration wait = Duration(60'000)) {
    const PollId poll{++polls_};
    EXPECT_TRUE(scheduler_->poll(poll, NodeId{node}, max, now_ + wait).has_value());
    turn();
    return poll;
  }

  std::vector<Offer> take(PollId poll) { return std::exchange(answers_[poll], {}); }
  /// What all polls were given that nobody has taken yet.
  std::vector<Offer> take_all() {
    std::vector<Offer> all;
    for (auto& [poll, offers] : std::exchange(answers_, {})) {
      all.insert(all.end(), offers.begin(), offers.end());
    }
    return all;
  }

  [[nodiscard]] bool answered(PollId poll) const { return answers_.contains(poll); }

  static Report report_of(const Offer& offer, RunStatus outcome, std::string output = "") {
    Report report;
    report.task = offer.task->id;
    report.node = offer.lease.node;
    report.epoch = offer.lease.epoch;
    report.rank = offer.lease.rank;
    report.outcome = outcome;
    report.result.output_sha256 = sha256(output);
    report.result.output.bytes = std::move(output);
    return report;
  }

  Result<TaskPtr> report(const Offer& offer, RunStatus outcome, std::string output = "") {
    auto reported = scheduler_->report(now_, report_of(offer, outcome, std::move(output)));
    turn();
    return reported;
  }

  /// The coordinator's own runs of a task in verification end like this.
  void run_again(const TaskPtr& task, RunStatus outcome, const std::string& output = "",
                 std::uint64_t took_ms = 0) {
    const auto result = std::make_shared<TaskResult>();
    result->output_sha256 = sha256(output);
    result->execution_time_ms = took_ms;
    Verdict verdict;
    for (const std::uint32_t rank : ranks_to_run(*this->task(task))) {
      verdict.runs.push_back({.rank = rank, .outcome = outcome, .result = result});
    }
    scheduler_->verified(now_, task->id, verdict);
    turn();
  }

  /// The node hands it back, and can never run it.
  void refuse(const Offer& offer, const std::string& why) {
    Report report;
    report.task = offer.task->id;
    report.node = offer.lease.node;
    report.epoch = offer.lease.epoch;
    report.rank = offer.lease.rank;
    report.outcome = RunStatus::handed_back;
    report.detail = why;
    report.unfit = true;
    EXPECT_TRUE(scheduler_->report(now_, report).has_value());
    turn();
  }

  Result<HeartbeatReply> beat(const std::string& node, Telemetry telemetry = {},
                              const std::vector<LeaseRef>& leases = {}) {
    auto reply = scheduler_->heartbeat(now_, NodeId{node}, telemetry, leases);
    turn();
    return reply;
  }

  /// The newest record of a task, also after its end.
  [[nodiscard]] TaskPtr task(const TaskPtr& task) const { return tasks_.at(task->id); }
  [[nodiscard]] NodePtr node(const std::string& id) const {
    return scheduler_->find_node(NodeId{id});
  }

  [[nodiscard]] const std::vector<Offence>& offences() const { return offences_; }
  [[nodiscard]] WaitStatus wait_status(const TaskPtr& task) const {
    return scheduler_->wait_status(now_, task->id);
  }

  void turn() {
    scheduler_->advance(now_);
    scheduler_->place(now_);
    Changes changes = scheduler_->take_changes(++commit_);
    if (observer_) observer_(changes);
    last_epoch_ = changes.last_epoch.value_or(last_epoch_);
    for (const NodeId& id : changes.removed_nodes) nodes_.erase(id);
    for (const auto& change : changes.nodes) nodes_[change.record->id()] = change.record;
    for (const NodePtr& gone : changes.removed_offenders) offenders_.push_back(gone);
    for (const auto& change : changes.sets) sets_[change.record->id] = change.record;
    for (const SetId& id : changes.removed_sets) sets_.erase(id);
    offences_.insert(offences_.end(), changes.offences.begin(), changes.offences.end());
    for (const auto& change : changes.tasks) {
      auto& known = tasks_[change.record->id];
      EXPECT_EQ(invariants::broken_between(known ? *known : *change.record, *change.record), "");
      known = change.record;
    }
    for (PollResponse& answer : changes.polls) answers_[answer.poll] = std::move(answer.offers);
  }

 private:
  SeededRandom random_{1};
  Settings settings_;
  std::unique_ptr<Scheduler> scheduler_;
  std::function<void(const Changes&)> observer_;
  Epoch last_epoch_{};
  Time now_{Duration(1'700'000'000'000)};
  Duration ahead_{0};
  std::uint64_t polls_ = 0;
  std::uint64_t commit_ = 0;
  std::map<PollId, std::vector<Offer>> answers_;
  std::map<TaskId, TaskPtr> tasks_;
  std::map<NodeId, NodePtr> nodes_;
  std::map<SetId, SetPtr> sets_;
  std::vector<NodePtr> offenders_;
  std::vector<Offence> offences_;
};

}  // namespace vcp::scheduler
