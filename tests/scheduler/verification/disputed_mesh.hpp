// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "scheduler/event_loop.hpp"

/// Plays one liar with a good record against the adaptive quorums of a small mesh. An open
/// disagreement takes the trust from both of its nodes, which the liar tries to turn into a stall.
namespace vcp::scheduler::disputed_mesh {

enum class Liar : std::uint8_t {
  honest,
  always,
  beside_others,  ///< It lies only where another node has the task too.
  leaves,         ///< It does so once, and is gone.
  stalls,         ///< It does so once, and then keeps its leases without answering.
  overflows,      ///< It declares other rules, and claims stack overflows beside others.
};

struct Strategy {
  std::string_view name;
  Liar liar;
};

inline constexpr Strategy kStrategies[] = {
    {"nobody lies", Liar::honest},
    {"lie always", Liar::always},
    {"contradict the others at every chance", Liar::beside_others},
    {"contradict once, and leave", Liar::leaves},
    {"contradict once, and stall", Liar::stalls},
    {"contradict with an excuse", Liar::overflows},
};

struct Figures {
  std::uint64_t completed = 0;
  std::uint64_t failed = 0;
  std::uint64_t wrong = 0;
  std::uint64_t wrong_since_contradicted = 0;
  std::uint64_t offences_of_honest_nodes = 0;
  std::uint64_t coordinator_runs = 0;
  double seconds = 0;  ///< Until the last task that ended.
};

class Simulation final : EventLoop {
 public:
  /// Node 0 is the liar.
  Simulation(std::size_t nodes, Liar liar, std::uint64_t seed)
      : EventLoop(seed), liar_(liar), peers_(nodes) {}

  [[nodiscard]] Figures run(std::uint32_t tasks) {
    for (std::size_t peer = 0; peer < peers_.size(); ++peer) join(peer);
    play(kTasksForTrust * static_cast<std::uint32_t>(peers_.size()), /*adaptive=*/false);
    figures_ = {};
    began_ = now();
    play(tasks, /*adaptive=*/true);
    for (std::size_t peer = 1; peer < peers_.size(); ++peer) {
      figures_.offences_of_honest_nodes += scheduler().find_node(name(peer))->offences();
    }
    return figures_;
  }

 private:
  static constexpr Duration kTick{500};
  static constexpr Duration kLength = 4 * kTick;
  static constexpr std::uint32_t kTasksForTrust = 100;

  struct Peer {
    bool is_polling = false;
    std::optional<Offer> offer;
  };

  /// Runs the tasks until they have ended, or have had four times as long as one node needs.
  void play(std::uint32_t tasks, bool adaptive) {
    TaskSpec spec;
    spec.verification = {.mode = VerificationMode::quorum, .adaptive = adaptive};
    for (std::uint32_t i = 0; i < tasks; ++i) {
      static_cast<void>(scheduler().submit(now(), TaskSpec(spec)).value());
    }
    const Time limit = now() + (4 * tasks * kLength);
    while (figures_.completed + figures_.failed < tasks && now() < limit) {
      begin_cycle(now() + kTick);
      for (std::size_t peer = 0; peer < peers_.size(); ++peer) act(peer);
      end_cycle();
    }
  }

  void join(std::size_t peer) {
    Registration node;
    node.id = name(peer);
    node.owner = "default";
    node.capabilities = {.bandwidth_mbps = 100, .cpu_cores = 1, .memory_gb = 16};
    node.engine = peer == 0 && liar_ == Liar::overflows ? "other/rules-2" : "usual/rules-1";
    static_cast<void>(scheduler().register_node(now(), std::move(node), false).value());
  }

  void act(std::size_t index) {
    Peer& peer = peers_[index];
    const bool has_struck = index == 0 && contradicted_at_;
    if (has_struck && liar_ == Liar::leaves) return;
    const bool is_silent = has_struck && liar_ == Liar::stalls;
    if (peer.offer && !is_silent && now() >= peer.offer->lease.granted_at + kLength) {
      answer(index, std::exchange(peer.offer, std::nullopt).value());
    }
    std::vector<LeaseRef> held;
    if (peer.offer) held.push_back({peer.offer->task->id, peer.offer->lease.epoch});
    if (!scheduler().heartbeat(now(), name(index), {}, held).value().cancelled.empty()) {
      peer.offer.reset();
    }
    if (!peer.offer && !std::exchange(peer.is_polling, true)) {
      open_poll(index, 1, std::chrono::hours(1));
    }
  }

  void answer(std::size_t peer, const Offer& offer) {
    const TaskPtr task = scheduler().find_task(offer.task->id);
    const bool has_company = task && task->leases.size() + task->node_results.size() > 1;
    const bool is_lie =
        peer == 0 && began_ && liar_ != Liar::honest && (liar_ == Liar::always || has_company);
    const bool is_excused = is_lie && liar_ == Liar::overflows;
    const Result<TaskPtr> after = scheduler().report(
        now(), {.task = offer.task->id,
                .node = name(peer),
                .epoch = offer.lease.epoch,
                .outcome = is_excused ? RunStatus::stack_overflow : RunStatus::ok,
                .detail = {},
                .result = result(is_lie)});
    if (after && !contradicted_at_ && scheduler().wait_status(now(), (*after)->id).answers_differ) {
      contradicted_at_ = now();
    }
  }

  void on_offers(std::size_t peer, const std::vector<Offer>& offers) override {
    peers_[peer].is_polling = false;
    if (!offers.empty()) peers_[peer].offer = offers.front();
  }

  void on_rerun(const TaskPtr& task) override {
    TaskResult truth = result(false);
    truth.execution_time_ms = static_cast<std::uint64_t>(kLength.count());
    Verdict verdict;
    for (const std::uint32_t rank : ranks_to_run(*task)) {
      verdict.runs.push_back({.rank = rank, .result = std::make_shared<const TaskResult>(truth)});
    }
    figures_.coordinator_runs += verdict.runs.size();
    after(kLength, [this, task, verdict] { scheduler().verified(now(), task->id, verdict); });
  }

  void on_end(const Task& task) override {
    figures_.seconds = seconds(now() - began_.value_or(now()));
    if (task.status != TaskStatus::completed) return static_cast<void>(++figures_.failed);
    ++figures_.completed;
    if (task.result()->matches(result(false))) return;
    ++figures_.wrong;
    if (contradicted_at_ && now() > *contradicted_at_) ++figures_.wrong_since_contradicted;
  }

  const Liar liar_;
  std::vector<Peer> peers_;
  std::optional<Time> began_;  // Set once all nodes have earned trust.
  std::optional<Time> contradicted_at_;
  Figures figures_;
};

}  // namespace vcp::scheduler::disputed_mesh
