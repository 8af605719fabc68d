// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "scheduler/mesh.hpp"

namespace vcp::scheduler {

inline constexpr std::uint64_t kNever = UINT64_MAX;

/// The way in which a node runs the program of a LongMesh. Checkpoints are numbered from 1.
struct Conduct {
  std::uint64_t lies_from = kNever;     ///< This checkpoint and all that follow it are false.
  std::uint64_t pauses_after = kNever;  ///< It hands over after this many checkpoints of a lease.
  std::uint64_t interval_ms = 0;        ///< The time that it claims for each interval.
  std::function<void(Report&)> alters = {};
};

/// A mesh with one task that has checkpoints. Its program passes `length` of them, logs their
/// numbers, and ends. It continues from a false state as faithfully as from a true one.
class LongMesh : public Mesh {
 public:
  static constexpr std::uint64_t kStretch = 8;  ///< In intervals, with `spec_of`.

  explicit LongMesh(std::uint64_t length, Settings settings = without_audits())
      : Mesh(std::move(settings)), length_(length) {
    observe([this](const Changes& changes) { follow(changes); });
  }

  static TaskSpec spec_of(const Verification& verification = {}) {
    TaskSpec spec;
    spec.verification = verification;
    spec.requirements.max_execution_time_sec = kMaxRunSeconds;
    spec.checkpoint_gas = kStretch * spec.checkpoint_interval();
    return spec;
  }

  static Registration registration_of(const std::string& id) {
    Registration node;
    node.id.value = node.owner = id;
    node.capabilities = {.bandwidth_mbps = 1'000, .cpu_cores = 4, .memory_gb = 16};
    node.engine = "engine/rules-1";
    node.features.assign(model::kFeatures.begin(), model::kFeatures.end());
    return node;
  }

  void join(const std::string& id, Conduct conduct = {}) {
    add_node(registration_of(id));
    conducts[id] = std::move(conduct);
  }

  void leave(const std::string& id) {
    conducts.erase(id);
    EXPECT_TRUE(scheduler().remove_node(now(), NodeId{id}).has_value());
    turn();
  }

  void begin(TaskSpec spec) { first_ = submit(std::move(spec)); }

  /// Cancels the task, and goes on with a retry that resumes it.
  void cancel_and_resume() {
    const TaskPtr ended = scheduler().cancel(now(), first_->id).value();
    turn();
    const TaskId retry = scheduler().submit(now(), TaskSpec(*ended->spec)).value()->id;
    first_ = scheduler().resume(now(), retry, *ended, *ended->stretches->resumable);
    turn();
  }

  [[nodiscard]] TaskPtr current() const { return task(first_); }
  [[nodiscard]] VerifiedPart verified() const { return current()->stretches->verified; }

  /// Lets all nodes ask for work, and returns their leases.
  std::vector<Offer> offers() {
    for (const auto& [id, conduct] : conducts) {
      EXPECT_TRUE(beat(id).has_value());
      wait_for_lease(id, 1, Duration(500));
    }
    pass(Duration(500));
    std::vector<Offer> all = take_all();
    for (const Offer& offer : all) ++leases_of[offer.lease.node.value];
    return all;
  }

  /// Reports a lease as its node's conduct says.
  void answer(const Offer& offer) {
    const Conduct& conduct = conducts.at(offer.lease.node.value);
    Report report = run(leased_stretch(*offer.task), conduct);
    report.task = offer.task->id;
    report.node = offer.lease.node;
    report.epoch = offer.lease.epoch;
    if (conduct.alters) conduct.alters(report);
    static_cast<void>(scheduler().report(now(), report));
    turn();
  }

  /// Does the run that the coordinator has been asked for.
  void referee() {
    const TaskPtr task = current();
    EXPECT_EQ(ranks_to_run(*task).size(), 1U);
    Report found = run(stretch_to_rerun(*task), coordinator);
    rerun += found.result.claim->checkpoints.size() + (found.outcome == RunStatus::paused ? 0 : 1);
    found.result.execution_time_ms = 1'000;
    Verdict verdict;
    verdict.runs.push_back(
        {.outcome = found.outcome, .result = std::make_shared<const TaskResult>(found.result)});
    scheduler().verified(now(), task->id, verdict);
    turn();
  }

  void round() {
    for (const Offer& offer : offers()) {
      after_step();
      answer(offer);
      after_step();
    }
    for (; current()->status == TaskStatus::verifying; after_step()) referee();
  }

  /// Plays rounds until the condition holds or the task ends.
  void play_until(const std::function<bool()>& condition) {
    for (int i = 0; i < 2'000 && !is_final(current()->status) && !condition(); ++i) round();
  }

  TaskPtr play() {
    play_until([] { return false; });
    return current();
  }

  /// Plays to the end, and checks everything that a user sees of an undisturbed run.
  void expect_true_result() {
    const TaskPtr task = play();
    ASSERT_EQ(task->status, TaskStatus::completed) << task->detail;
    const Report whole = run({.until_gas = kNever}, {});
    EXPECT_EQ(task->result()->output.bytes, "true");
    EXPECT_EQ(task->result()->gas_used, whole.result.gas_used);
    EXPECT_EQ(task->result()->log, whole.result.log);
    EXPECT_EQ(stored, whole.result.claim->checkpoints);
    CheckpointHash all;
    for (const Checkpoint& checkpoint : stored) all.add(checkpoint);
    EXPECT_EQ(verified().checks.verified, all);
    EXPECT_TRUE(references.empty());
  }

  /// Returns the names of the nodes that were caught, sorted.
  [[nodiscard]] std::vector<std::string> caught() const {
    std::vector<std::string> names;
    for (const Offence& offence : offences()) names.push_back(offence.node.value);
    std::ranges::sort(names);
    return names;
  }

  std::map<std::string, Conduct> conducts;
  Conduct coordinator;
  std::function<void()> after_step = [] {};
  std::map<std::string, int> leases_of;
  std::uint64_t rerun = 0;           ///< The intervals that the coordinator has run.
  std::vector<Checkpoint> stored;    ///< The verified checkpoints, as a server would keep them.
  std::map<Digest, int> references;  ///< The same for content.

 private:
  static Digest hash_of(std::uint64_t number, bool is_true) {
    return sha256((is_true ? "true " : "false ") + std::to_string(number));
  }

  [[nodiscard]] Report run(const StretchToRun& stretch, const Conduct& conduct) const {
    const std::uint64_t interval = first_->spec->checkpoint_interval();
    std::uint64_t number = stretch.from ? stretch.from->checkpoint.gas / interval : 0;
    bool is_true = !stretch.from || stretch.from->checkpoint.hash == hash_of(number, true);
    Report report;
    TaskResult& result = report.result;
    StretchClaim claim;
    while (report.outcome != RunStatus::paused && number <= length_) {
      ++number;
      is_true = is_true && number < conduct.lies_from;
      result.gas_used = (number * interval) + 3;
      result.execution_time_ms += conduct.interval_ms;
      result.log += std::to_string(number) + '\n';
      if (number > length_) break;
      claim.checkpoints.push_back({.gas = result.gas_used, .hash = hash_of(number, is_true)});
      if (result.gas_used >= stretch.until_gas ||
          claim.checkpoints.size() >= conduct.pauses_after) {
        report.outcome = RunStatus::paused;
        claim.state = {.bytes = {}, .content = claim.checkpoints.back().hash, .size = 100};
      }
    }
    if (report.outcome == RunStatus::ok) result.output.bytes = is_true ? "true" : "false";
    result.output_sha256 = sha256(result.output.bytes);
    result.claim = std::move(claim);
    return report;
  }

  void follow(const Changes& changes) {
    for (const AddedContent& added : changes.added_contents) ++references[added.digest];
    for (const auto& [owner, digest] : changes.dropped_contents) {
      EXPECT_TRUE(references.contains(digest));
      if (--references[digest] == 0) references.erase(digest);
    }
    for (const VerifiedCheckpoints& part : changes.checkpoints) {
      EXPECT_LE(part.first, stored.size());
      stored.resize(part.first);
      stored.insert(stored.end(), part.list.begin(), part.list.end());
    }
  }

  std::uint64_t length_;
  TaskPtr first_;
};

inline const Verification kLongQuorum{.mode = VerificationMode::quorum};
inline const Verification kLongRefereed{
    .mode = VerificationMode::quorum, .adaptive = false, .referee = true};

}  // namespace vcp::scheduler
