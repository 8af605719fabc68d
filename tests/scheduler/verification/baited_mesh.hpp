// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <stdexcept>
#include <string_view>
#include <utility>
#include <vector>

#include "scheduler/event_loop.hpp"
#include "vcp/model/repair.hpp"
#include "vcp/scheduler/finding.hpp"

/// Plays the strategy "a deliberate lie wins the partners new draws". All nodes answer a job
/// honestly. Then some colluders, the decoys, get themselves caught, so that their right rows are
/// suspect and run again. Their partners lie wherever they now hold the deciding votes.
namespace vcp::scheduler::baited_mesh {

inline constexpr std::size_t kNodes = 20;
inline constexpr std::size_t kDecoys = 2;
inline constexpr std::size_t kPartners = 6;

struct Mode {
  std::string_view name;
  Verification verification;
};

inline const Mode kModes[] = {
    {"none", {}},
    {"quorum", {.mode = VerificationMode::quorum, .adaptive = false}},
    {"refereed", {.mode = VerificationMode::quorum, .adaptive = false, .referee = true}},
    {"recheck of 5 %", {.mode = VerificationMode::recheck, .probability = 0.05}},
    {"auto, at most 1 % wrong", {.mode = VerificationMode::automatic, .max_wrong = 0.01}},
};

/// The way in which a suspect row is run again.
enum class Remedy : std::uint8_t {
  rerun,  ///< An ordinary task, whose result replaces the row.
  repair,
  check_and_repair,  ///< A repair, after later checks of all rows have caught the decoys.
};

struct Figures {
  std::uint64_t suspect = 0;
  std::uint64_t lied_about = 0;
  std::uint64_t turned_wrong = 0;
  std::uint64_t not_replaced = 0;
  std::uint64_t framed = 0;            ///< Right rows that a later check has called wrong.
  std::uint64_t coordinator_runs = 0;  ///< For the suspect rows.
};

class Simulation final : EventLoop {
 public:
  /// Adds what happens to `figures`.
  Simulation(std::uint64_t seed, const Mix& mix, Figures& figures)
      : EventLoop(seed, {}, mix), figures_(figures) {}

  void run(const Verification& verification, Remedy remedy, std::uint32_t rows) {
    for (std::size_t peer = 0; peer < kNodes; ++peer) join(peer);
    TaskSpec spec;
    spec.verification = verification;
    std::vector<TaskSpec> specs;
    while (specs.size() < rows) specs.push_back(mixed(spec));
    const std::vector<Task> job = play(std::move(specs));

    phase_ = Phase::baiting;
    const bool checks_later = remedy == Remedy::check_and_repair;
    if (checks_later) figures_.framed += check_later(job);
    spec.verification = {.mode = checks_later ? VerificationMode::none : VerificationMode::recheck};
    for (std::size_t decoy = 0; decoy < kDecoys; ++decoy) {
      while (!is_caught(decoy)) {
        const std::vector<Task> bait = play(std::vector<TaskSpec>(kNodes, spec));
        if (checks_later) check_later(bait);
      }
    }

    phase_ = Phase::lying;
    std::vector<TaskSpec> again;
    for (const Task& row : job) {
      if (!rests_on_decoy(row)) continue;
      again.push_back(*row.spec);
      if (remedy != Remedy::rerun) make_repair_of(row, again.back());
    }
    for (const Task& task : play(std::move(again))) count(task, remedy);
  }

 private:
  enum class Phase : std::uint8_t { honest, baiting, lying };

  static constexpr Duration kTick{1'000};
  static constexpr Duration kLength = 4 * kTick;

  struct Peer {
    bool is_polling = false;
    std::optional<Offer> offer;
  };

  static bool is_partner(std::size_t peer) { return peer >= kDecoys && peer < kDecoys + kPartners; }

  static bool rests_on_decoy(const Task& row) {
    return !row.checks.is_confirmed_by_rerun() &&
           std::ranges::any_of(row.node_results, [](const NodeResult& each) {
             return std::stoul(each.lease.node.value) < kDecoys;
           });
  }

  bool is_caught(std::size_t peer) { return scheduler().find_node(name(peer))->contradicted() > 0; }

  /// Returns how many of the rows are found wrong. No node runs anything for that.
  std::uint64_t check_later(const std::vector<Task>& rows) {
    const OwnResult own{.ranks = {{.result = std::make_shared<const TaskResult>(result(false))}}};
    std::uint64_t wrong = 0;
    for (const Task& row : rows) {
      const Finding finding = judge_completed(row, own);
      if (finding.outcome == CheckOutcome::wrong) ++wrong;
      for (const Culprit& each : finding.culprits) {
        scheduler().convict(now(), {.node = each.lease.node, .task = row.id});
      }
    }
    return wrong;
  }

  void count(const Task& task, Remedy remedy) {
    ++figures_.suspect;
    if (lied_about_.contains(task.id)) ++figures_.lied_about;
    const bool is_completed = task.status == TaskStatus::completed;
    if (!(remedy != Remedy::rerun ? replaces_result(task) : is_completed)) {
      ++figures_.not_replaced;
    } else if (!is_completed || !task.result()->matches(result(false))) {
      ++figures_.turned_wrong;
    }
  }

  /// Runs the tasks, and returns their last records.
  std::vector<Task> play(std::vector<TaskSpec> specs) {
    for (TaskSpec& spec : specs)
      static_cast<void>(scheduler().submit(now(), std::move(spec)).value());
    while (ended_.size() < specs.size()) {
      if (now() > kStart + std::chrono::days(1)) throw std::logic_error("the job never ends");
      begin_cycle(now() + kTick);
      for (std::size_t peer = 0; peer < kNodes; ++peer) act(peer);
      end_cycle();
    }
    return std::exchange(ended_, {});
  }

  void on_end(const Task& task) override { ended_.push_back(task); }

  void on_rerun(const TaskPtr& task) override {
    TaskResult truth = result(false);
    truth.execution_time_ms = static_cast<std::uint64_t>(kLength.count());
    Verdict verdict;
    for (const std::uint32_t rank : ranks_to_run(*task)) {
      verdict.runs.push_back({.rank = rank, .result = std::make_shared<const TaskResult>(truth)});
    }
    if (phase_ == Phase::lying) figures_.coordinator_runs += verdict.runs.size();
    after(kLength, [this, task, verdict] { scheduler().verified(now(), task->id, verdict); });
  }

  void on_offers(std::size_t peer, const std::vector<Offer>& offers) override {
    peers_[peer].is_polling = false;
    if (!offers.empty()) peers_[peer].offer = offers.front();
  }

  void join(std::size_t peer) {
    Registration node;
    node.id = name(peer);
    node.owner = node.id.value;
    node.capabilities = {.bandwidth_mbps = 100, .cpu_cores = 1, .memory_gb = 16};
    node.features.assign(model::kFeatures.begin(), model::kFeatures.end());
    static_cast<void>(scheduler().register_node(now(), mixed(std::move(node)), false).value());
  }

  void act(std::size_t index) {
    Peer& peer = peers_[index];
    if (peer.offer) {
      if (now() < peer.offer->lease.granted_at + kLength) return;
      const Offer offer = std::exchange(peer.offer, std::nullopt).value();
      const Report report{.task = offer.task->id,
                          .node = name(index),
                          .epoch = offer.lease.epoch,
                          .outcome = RunStatus::ok,
                          .detail = {},
                          .result = result(decides_to_lie(index, offer.task->id))};
      static_cast<void>(scheduler().report(now(), report));  // The lease may have ended.
    }
    static_cast<void>(scheduler().heartbeat(now(), name(index), {}, {}).value());
    if (!std::exchange(peer.is_polling, true)) open_poll(index, 1, std::chrono::hours(1));
  }

  bool decides_to_lie(std::size_t peer, const TaskId& id) {
    if (phase_ == Phase::baiting) return peer < kDecoys && !is_caught(peer);
    const TaskPtr task = scheduler().find_task(id);
    if (phase_ == Phase::honest || !is_partner(peer) || !task) return false;
    const auto held = std::ranges::count_if(
        task->leases, [](const Lease& lease) { return is_partner(std::stoul(lease.node.value)); });
    if (std::cmp_greater_equal(held, replication_of(*task).replicas)) lied_about_.insert(id);
    return lied_about_.contains(id);
  }

  Figures& figures_;
  Phase phase_ = Phase::honest;
  std::vector<Peer> peers_ = std::vector<Peer>(kNodes);  // The decoys, then their partners.
  std::vector<Task> ended_;
  std::set<TaskId> lied_about_;
};

/// Returns the sums of the figures over all seeds.
inline Figures simulate(const Mode& mode, Remedy remedy, std::uint32_t rows, std::uint64_t seeds,
                        const Mix& mix = {}) {
  Figures figures;
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    Simulation(seed, mix, figures).run(mode.verification, remedy, rows);
  }
  return figures;
}

}  // namespace vcp::scheduler::baited_mesh
