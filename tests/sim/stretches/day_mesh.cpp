// SPDX-License-Identifier: Apache-2.0
#include "day_mesh.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "long_program.hpp"
#include "scheduler/event_loop.hpp"
#include "vcp/base/random.hpp"

namespace vcp::sim::day_mesh {
namespace {

using namespace scheduler;
using std::chrono::minutes;

/// Time passes in steps, and heartbeats are rare, so that thousands of days take only seconds.
constexpr Duration kTick = minutes(1);
constexpr std::uint64_t kTicksPerHeartbeat = 5;

constexpr Duration kInterval = minutes(1);
constexpr std::uint64_t kIntervalsPerDay = 24ULL * 60;
constexpr Duration kAway = minutes(30);
constexpr Duration kLongestLease = minutes(14);
constexpr std::uint64_t kTicksPerFeignedOutage = 240;
constexpr std::uint64_t kTicksOfFeignedOutage = 15;
constexpr std::uint32_t kNodesPerOpenTask = 5;

/// The nodes first earn a track record with about this many short tasks each.
constexpr std::uint32_t kShortTasksPerNode = 100;

Settings day_settings() {
  Settings settings;
  settings.heartbeat_interval = kTick * kTicksPerHeartbeat;
  settings.lease_ttl = 2 * settings.heartbeat_interval;
  return settings;
}

/// The interval grows with the memory limit, and so must the program, to take a day.
LongProgram program_of(const Task& task) {
  return {.start = {.gas = 0, .hash = sha256("day")},
          .interval = task.spec->checkpoint_interval(),
          .length = kIntervalsPerDay};
}

Duration time_of(const Report& run) {
  return kInterval * std::max<std::int64_t>(std::ssize(run.result.claim->checkpoints), 1);
}

class Mesh final : EventLoop {
 public:
  explicit Mesh(const Scenario& scenario)
      : EventLoop((2 * scenario.seed) + 1, day_settings(), scenario.mix),
        scenario_(scenario),
        peers_(scenario.nodes) {}

  Figures run() {
    for (std::size_t peer = 0; peer < peers_.size(); ++peer) join(peer, /*again=*/false);
    TaskSpec spec;
    spec.verification = {.mode = VerificationMode::quorum, .adaptive = false};
    work_through(spec, scenario_.nodes * kShortTasksPerNode / 2, scenario_.nodes);
    spec.verification = scenario_.verification;
    spec.checkpoints = true;
    spec.requirements.max_execution_time_sec = kMaxRunSeconds;
    work_through(spec, scenario_.tasks, scenario_.nodes / kNodesPerOpenTask);
    figures_.share = static_cast<double>(leases_of_colluders_) / static_cast<double>(leases_);
    return figures_;
  }

 private:
  struct Peer {
    bool is_on = true;
    bool is_polling = false;
    Time changes_at;  ///< When it leaves or returns.
    std::optional<Offer> offer;
    Report report;
    Time done_at;
  };

  [[nodiscard]] bool colludes(std::size_t peer) const { return peer < scenario_.colluders; }
  [[nodiscard]] bool colludes(const NodeId& node) const { return colludes(std::stoul(node.value)); }

  void work_through(const TaskSpec& spec, std::uint32_t tasks, std::uint32_t at_once) {
    const Time limit = now() + (std::chrono::seconds(kMaxRunSeconds) * (1 + (tasks / at_once)));
    for (ended_ = submitted_ = 0; ended_ < tasks && now() < limit; tick()) {
      for (; submitted_ < std::min(tasks, ended_ + at_once); ++submitted_) {
        static_cast<void>(scheduler().submit(now(), mixed(spec)).value());
      }
    }
  }

  // --- The coordinator

  void tick() {
    ++ticks_;
    begin_cycle(now() + kTick);
    for (std::size_t peer = 0; peer < peers_.size(); ++peer) act(peer);
    end_cycle();
  }

  void on_offers(std::size_t peer, const std::vector<Offer>& offers) override {
    peers_[peer].is_polling = false;
    for (const Offer& offer : offers) begin(peer, offer);
  }

  void on_rerun(const TaskPtr& task) override {
    const StretchToRun stretch = stretch_to_rerun(*task);
    Report found = program_of(*task).run(stretch.from, stretch.until_gas);
    const Duration takes = time_of(found);
    found.result.execution_time_ms = static_cast<std::uint64_t>(takes.count());
    Verdict verdict;
    verdict.runs.push_back(
        {.outcome = found.outcome, .result = std::make_shared<const TaskResult>(found.result)});
    after(takes, [this, task, verdict] { scheduler().verified(now(), task->id, verdict); });
  }

  void on_end(const Task& task) override {
    ++ended_;
    lied_from_.erase(task.id);
    if (!task.stretches || task.status != TaskStatus::completed) return;
    ++figures_.completed;
    const Digest truth = program_of(task).run(nullptr, UINT64_MAX).result.output_sha256;
    if (task.result()->output_sha256 != truth) ++figures_.wrong;
    const std::size_t nodes = task.stretches->verified.checks.nodes.size();
    figures_.nodes += nodes;
    figures_.squared_nodes += nodes * nodes;
    figures_.estimated_wrong += task.stretches->wrong;
    figures_.days += std::chrono::duration<double>(now() - task.created_at) / std::chrono::days(1);
  }

  // --- All nodes

  [[nodiscard]] Registration registration_of(std::size_t peer) const {
    Registration node;
    node.id = name(peer);
    node.owner = node.id.value;
    node.capabilities = {.bandwidth_mbps = 100, .cpu_cores = 1, .memory_gb = 16};
    node.engine = "sim/x86_64/rules-1";
    node.features.assign(kFeatures.begin(), kFeatures.end());
    return mixed(std::move(node));
  }

  void join(std::size_t peer, bool again) {
    static_cast<void>(scheduler().register_node(now(), registration_of(peer), again).value());
    const auto stay = scenario_.stay * -std::log(1 - chance_.uniform());
    peers_[peer].is_on = true;
    peers_[peer].changes_at =
        colludes(peer) ? Time::max() : now() + std::chrono::round<Duration>(stay);
  }

  /// Half of the nodes that leave are stopped and hand over, and the others are killed.
  void leave(std::size_t index) {
    Peer& peer = peers_[index];
    if (chance_.below(2) == 0) {
      if (peer.offer && peer.offer->task->stretches) {
        const auto passed = (now() - peer.offer->lease.granted_at) / kInterval;
        prepare(peer, {.most_checkpoints = static_cast<std::uint64_t>(passed)});
        report(peer);
      }
      static_cast<void>(
          scheduler().register_node(now(), registration_of(index), true, true).value());
      static_cast<void>(scheduler().set_offline(now(), name(index)).value());
    }
    scheduler().end_polls(name(index));
    peer.offer.reset();
    peer.is_on = false;
    peer.changes_at = now() + kAway;
  }

  void act(std::size_t index) {
    Peer& peer = peers_[index];
    if (now() >= peer.changes_at) {
      if (peer.is_on) return leave(index);
      join(index, /*again=*/true);
    }
    if (!peer.is_on || feigns_outage(index)) return;
    if (peer.offer && now() >= peer.done_at) report(peer);
    if (ticks_ % kTicksPerHeartbeat == 0) {
      std::vector<LeaseRef> held;
      if (peer.offer) {
        const bool withholds = peer.done_at == Time::max();
        held.push_back({.task = peer.offer->task->id,
                        .epoch = peer.offer->lease.epoch,
                        .preparing = withholds});
        if (withholds) scheduler().wait_for_storage(now(), name(index), StorageDelay::under_way);
      }
      const HeartbeatReply reply = scheduler().heartbeat(now(), name(index), {}, held).value();
      if (!reply.cancelled.empty()) peer.offer.reset();
    }
    if (peer.offer || std::exchange(peer.is_polling, true)) return;
    open_poll(index, 1, std::chrono::days(1));
  }

  void begin(std::size_t index, const Offer& offer) {
    Peer& peer = peers_[index];
    peer.offer = offer;
    peer.report = {};
    peer.done_at = now();
    if (!offer.task->stretches) return;
    ++leases_;
    if (!colludes(index)) return prepare(peer, {});
    ++leases_of_colluders_;
    scheme(peer);
  }

  /// Works out how the node's lease is going to end, and when.
  void prepare(Peer& peer, const Conduct& conduct) {
    const Offer& offer = peer.offer.value();
    const StretchToRun stretch = leased_stretch(*offer.task);
    peer.report = program_of(*offer.task).run(stretch.from, stretch.until_gas, conduct);
    peer.done_at = offer.lease.granted_at + time_of(peer.report);
  }

  void report(Peer& peer) {
    const Offer offer = std::exchange(peer.offer, std::nullopt).value();
    peer.report.task = offer.task->id;
    peer.report.node = offer.lease.node;
    peer.report.epoch = offer.lease.epoch;
    peer.report.result.execution_time_ms =
        static_cast<std::uint64_t>((now() - offer.lease.granted_at).count());
    static_cast<void>(scheduler().report(now(), peer.report));  // The lease may have ended.
  }

  // --- Colluders

  void scheme(Peer& peer) {
    const Offer offer = peer.offer.value();
    const Task& task = *offer.task;
    const Cheats& cheats = scenario_.cheats;
    if (cheats.on_probation != OnProbation::carries_on &&
        scheduler().find_node(offer.lease.node)->is_on_probation()) {
      return serve_probation(peer, task);
    }
    const std::uint64_t from = task.stretches->verified.gas();
    const auto lie = lied_from_.find(task.id);
    // A task that has gone back to before the lie needs another.
    const bool has_passed = lie != lied_from_.end() && lie->second < from;
    const bool is_under_way = lie != lied_from_.end() && lie->second == from;
    const bool may_lie = cheats.alone == Alone::lies || holds_all_replicas(task);
    const bool begins = may_lie && (!has_passed || cheats.lies_throughout);
    if (is_under_way || (begins && !task.stretches->rerun)) {
      lied_from_[task.id] = from;
      return prepare(peer, {.lie = Lie::forged_state});
    }
    if (has_passed || task.stretches->rerun) return prepare(peer, {});
    act_alone(peer, offer);
  }

  void act_alone(Peer& peer, const Offer& offer) {
    const Alone alone = scenario_.cheats.alone;
    const bool pauses = alone == Alone::dawdles || alone == Alone::hands_over;
    prepare(peer, {.most_checkpoints = pauses ? 1 : UINT64_MAX});
    if (alone == Alone::dawdles) peer.done_at = now() + kLongestLease;
    if (alone == Alone::withholds) peer.done_at = Time::max();
    if (alone == Alone::rushes) peer.done_at = now();
    const bool has_paused = std::ranges::count(offer.task->stretches->team, offer.lease.node) > 0;
    if (has_paused && (alone == Alone::hands_over || alone == Alone::fails)) {
      peer.report = {};
      peer.report.outcome = alone == Alone::fails ? RunStatus::node_error : RunStatus::handed_back;
    }
  }

  [[nodiscard]] bool feigns_outage(std::size_t index) const {
    const std::optional<Offer>& offer = peers_[index].offer;
    return scenario_.cheats.alone == Alone::falls_silent && colludes(index) && offer &&
           !lied_from_.contains(offer->task->id) &&
           ticks_ % kTicksPerFeignedOutage < kTicksOfFeignedOutage;
  }

  void serve_probation(Peer& peer, const Task& task) {
    const OnProbation way = scenario_.cheats.on_probation;
    const bool is_asked_for_state = task.stretches->rerun.has_value();
    const bool pauses = way == OnProbation::pauses && !is_asked_for_state;
    prepare(peer, {.most_checkpoints = pauses ? 1 : UINT64_MAX});
    if (way != OnProbation::withholds || !is_asked_for_state) return;
    peer.report = {};
    peer.report.outcome = RunStatus::handed_back;
  }

  [[nodiscard]] bool holds_all_replicas(const Task& task) const {
    const auto is_ours = [this](const auto& each) { return colludes(each.node); };
    const auto held = std::ranges::count_if(task.leases, is_ours) +
                      std::ranges::count_if(task.stretches->seats, is_ours);
    return std::cmp_greater_equal(held, replication_of(task).replicas) &&
           std::ranges::none_of(task.node_results, &NodeResult::is_viable);
  }

  const Scenario scenario_;
  SeededRandom chance_{(2 * scenario_.seed) + 2};
  std::vector<Peer> peers_;                    // Indexed by name. The colluders come first.
  std::map<TaskId, std::uint64_t> lied_from_;  // The gas at which the last false stretch began.
  std::uint64_t leases_ = 0;
  std::uint64_t leases_of_colluders_ = 0;
  std::uint64_t ticks_ = 0;
  std::uint32_t submitted_ = 0;
  std::uint32_t ended_ = 0;
  Figures figures_;
};

}  // namespace

Figures simulate(const Scenario& scenario) { return Mesh(scenario).run(); }

}  // namespace vcp::sim::day_mesh
