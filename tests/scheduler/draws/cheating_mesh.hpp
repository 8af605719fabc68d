// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cheating_strategies.hpp"
#include "scheduler/event_loop.hpp"
#include "vcp/base/random.hpp"
#include "vcp/model/protocol/prefetch.hpp"

/// Runs tasks through the real scheduler, on simulated nodes that take time and of which some
/// collude. The colluders see each other's leases at once and pool their processors.
namespace vcp::scheduler::cheating_mesh {

inline const Verification kRefereed{
    .mode = VerificationMode::quorum, .adaptive = false, .distinct_owners = true, .referee = true};

/// An honest machine.
struct Machine {
  std::uint32_t threads = 1;
  double slowness = 1;
  double memory_gb = 256;
};

struct Scenario {
  std::vector<Machine> honest = std::vector<Machine>(90);
  std::uint32_t colluders = 10;  ///< Each has one processor.
  Cheats cheats = {};
  std::uint32_t tasks = 1'000;
  Duration length{4'000};  ///< A task takes this long, give or take a quarter.
  double load = 0;         ///< If not 0, tasks arrive at random and use this part of the mesh.
  Verification verification = kRefereed;
  bool has_one_owner = false;
  std::uint32_t unsuitable_nodes = 0;  ///< These are online, and too small for the tasks.
  Mix mix = {};

  /// Further tasks that suit only the colluders, who keep them open throughout.
  std::uint32_t tasks_of_colluders = 0;
};

struct Figures {
  std::uint64_t completed = 0;
  std::uint64_t wrong = 0;
  std::uint64_t accepted_runs = 0;
  std::uint64_t accepted_runs_of_colluders = 0;
  std::uint64_t audits = 0;
  std::uint64_t redraws = 0;
  double largest_share = 0;
  double estimated_wrong = 0;  ///< The sum of the risks that `auto` stated.
  double seconds = 0;
  double ideal_seconds = 0;    ///< If two runs of each task were divided evenly among all threads.
  double warm_throughput = 0;  ///< From half to nine tenths of the tasks, over the ideal.
};

/// Returns a mesh of 20 tabs that are slower than nodes, and of nodes with 1 to 64 threads.
inline std::vector<Machine> mixed_machines() {
  std::vector<Machine> machines(20, {.threads = 1, .slowness = 1.5});
  for (const std::uint32_t threads : {1U, 2U, 4U, 8U, 16U, 32U, 64U}) {
    machines.insert(machines.end(), threads < 16 ? 4 : 2, {.threads = threads});
  }
  return machines;
}

/// Returns 90 machines, of which ever fewer suit the larger of a mix's 300 sizes.
inline std::vector<Machine> graded_machines() {
  std::vector<Machine> machines(90);
  for (std::size_t i = 0; i < machines.size(); ++i) {
    machines[i].memory_gb = (256 + (5.0 * static_cast<double>(i))) / 1'024;
  }
  return machines;
}

class Simulation final : EventLoop {
 public:
  Simulation(Scenario scenario, std::uint64_t seed)
      : EventLoop(seed, {}, scenario.mix), scenario_(std::move(scenario)), chance_(~seed) {}

  [[nodiscard]] Figures run() {
    double threads = scenario_.colluders;
    for (const Machine& machine : scenario_.honest) {
      processors_.push_back({.free = machine.threads, .slowness = machine.slowness});
      join({.processors = processors_.size() - 1,
            .threads = machine.threads,
            .memory_gb = machine.memory_gb});
      threads += machine.threads / machine.slowness;
    }
    for (std::uint32_t i = 0; i < scenario_.unsuitable_nodes; ++i) join({.memory_gb = 0});
    processors_.push_back({.free = scenario_.colluders});
    for (std::uint32_t i = 0; i < scenario_.colluders; ++i) {
      join({.processors = processors_.size() - 1,
            .threads = scenario_.cheats.declared_threads,
            .colluder = i + 1});
    }
    processors_.push_back({.free = Settings().coordinator_threads});
    seconds_per_task_ = 2 * seconds(scenario_.length) / threads;
    figures_.ideal_seconds = scenario_.tasks * seconds_per_task_;
    after(Duration(500), [this] {
      for (std::uint32_t i = 0; i < scenario_.tasks_of_colluders; ++i) submit_for_colluders();
      if (scenario_.cheats.feeds_itself) feed_colluders();
      if (scenario_.cheats.holds_reservation) hold_reservation();
    });
    after(Duration(1'000), [this] { submit(); });
    beat();
    while (ended_ < scenario_.tasks &&
           now() < kStart + std::chrono::duration<double>(100 * figures_.ideal_seconds + 600))
      step();
    const TrustCounts counts = scheduler().counts().trust;
    figures_.audits = counts.audits_by_coordinator + counts.audits_by_nodes;
    figures_.redraws = counts.redraws;
    for (std::size_t peer = 0; peer < peers_.size(); ++peer) {
      if (peers_[peer].is_gone) continue;
      figures_.largest_share =
          std::max(figures_.largest_share, scheduler().find_node(name(peer))->share());
    }
    figures_.seconds = seconds(now() - kStart) - 1;
    return figures_;
  }

 private:
  static constexpr Duration kRoundTrip{4};
  static constexpr int kTimeLimitInLengths = 15;
  static constexpr const char* kCoalition = "coalition";  ///< It owns their tiny tasks and gangs.
  static constexpr std::optional<std::uint32_t> kHonestLifeSec = 30;  ///< They work on regardless.

  /// The most tasks that are submitted and not ended, which keeps long runs small.
  static constexpr std::uint64_t kMaxBacklog = 5'000;

  struct Job {
    Duration length;
    std::function<bool()> is_wanted;
    std::function<void()> finish;
  };

  struct Processors {
    std::uint32_t free = 1;
    double slowness = 1;
    std::deque<Job> jobs = {};
  };

  struct Peer {
    std::size_t processors = 0;
    std::uint32_t threads = 1;
    std::uint32_t colluder = 0;  ///< From 1, or 0 for an honest node.
    double memory_gb = 256;
    std::uint32_t computed = 0;
    bool is_polling = false;
    bool is_gone = false;
    std::map<Epoch, Offer> leases = {};
  };

  void compute(std::size_t index, Job job) {
    processors_[index].jobs.push_back(std::move(job));
    start_jobs(index);
  }

  void start_jobs(std::size_t index) {
    Processors& processors = processors_[index];
    for (; processors.free > 0 && !processors.jobs.empty(); processors.jobs.pop_front()) {
      const Job& job = processors.jobs.front();
      if (!job.is_wanted()) continue;
      --processors.free;
      after(std::chrono::round<Duration>(job.length * processors.slowness), [this, index, job] {
        ++processors_[index].free;
        job.finish();
        start_jobs(index);
      });
    }
  }

  // --- The coordinator

  void submit() {
    while (submitted_ < scenario_.tasks && submitted_ < ended_ + kMaxBacklog) {
      TaskSpec spec;
      spec.verification = scenario_.verification;
      spec.requirements.max_execution_time_sec =
          static_cast<std::uint32_t>(std::ceil(kTimeLimitInLengths * seconds(scenario_.length)));
      const TaskId id = scheduler().submit(now(), mixed(std::move(spec))).value()->id;
      lengths_[id] =
          std::chrono::round<Duration>(scenario_.length * (0.75 + chance_.uniform() / 2));
      ++submitted_;
      if (scenario_.load > 0) break;
    }
    const double pause =
        scenario_.load == 0 ? seconds(scenario_.length)
                            : -std::log(1 - chance_.uniform()) * seconds_per_task_ / scenario_.load;
    after(Duration(std::llround(pause * 1'000)), [this] { submit(); });
  }

  void submit_for_colluders() {
    TaskSpec spec;
    spec.verification = scenario_.verification;
    spec.requirements.constraints = Constraints{.require_gpu = true};
    spec.requirements.max_execution_time_sec = kMaxPlainSeconds;
    static_cast<void>(scheduler().submit(now(), std::move(spec)).value());
  }

  void feed_colluders() {
    TaskSpec spec;
    spec.owner = kCoalition;
    spec.requirements.constraints = Constraints{.require_gpu = true};
    while (own_tasks_ < 4 * scenario_.colluders) submit_own(spec);
    after(Duration(500), [this] { feed_colluders(); });
  }

  void hold_reservation() {
    TaskSpec spec;
    spec.owner = kCoalition;
    spec.max_retries = 0;
    // This is long enough for the others to use up all their new draws.
    spec.requirements.max_execution_time_sec =
        static_cast<std::uint32_t>(5 * kTimeLimitInLengths * seconds(scenario_.length));
    spec.requirements.constraints = Constraints{.require_gpu = true, .min_bandwidth_mbps = 100};
    submit_own(spec);
    spec.requirements.constraints = Constraints{.min_bandwidth_mbps = 100};
    spec.requirements.min_nodes = static_cast<std::uint32_t>(scenario_.honest.size() + 1);
    spec.priority = 9;
    after(Duration(100), [this, spec] { submit_own(spec); });
  }

  void submit_own(TaskSpec spec) {
    lengths_[scheduler().submit(now(), std::move(spec)).value()->id] = Duration(1);
    ++own_tasks_;
  }

  void on_rerun(const TaskPtr& task) override {
    Verdict verdict;
    if (replication_of(*task).is_gang()) verdict.assembled = std::make_shared<const TaskResult>();
    const Duration length = ranks_to_run(*task).empty() ? Duration(0) : lengths_.at(task->id);
    for (const std::uint32_t rank : ranks_to_run(*task)) {
      TaskResult truth = result(false);
      truth.execution_time_ms = static_cast<std::uint64_t>(length.count());
      verdict.runs.push_back({.rank = rank, .result = std::make_shared<const TaskResult>(truth)});
    }
    const auto finish = [this, task, verdict] { scheduler().verified(now(), task->id, verdict); };
    compute(processors_.size() - 1, {length, [] { return true; }, finish});
  }

  void on_end(const Task& task) override {
    lengths_.erase(task.id);
    lied_about_.erase(task.id);
    if (task.spec->owner == kCoalition) return static_cast<void>(--own_tasks_);
    if (++ended_ == scenario_.tasks / 2) warm_since_ = now();
    if (ended_ == scenario_.tasks * 9 / 10) {
      figures_.warm_throughput = 0.4 * figures_.ideal_seconds / seconds(now() - warm_since_);
    }
    if (task.status != TaskStatus::completed) return;
    ++figures_.completed;
    if (!task.result()->matches(result(false))) ++figures_.wrong;
    if (task.plan) figures_.estimated_wrong += task.plan->wrong;
    for (const NodeResult& each : task.node_results) {
      if (each.judgement != Judgement::accepted) continue;
      ++figures_.accepted_runs;
      if (peers_[std::stoul(each.lease.node.value)].colluder > 0) {
        ++figures_.accepted_runs_of_colluders;
      }
    }
  }

  // --- All nodes

  /// Each honest node and each colluder has an owner and a token, which its new names keep.
  [[nodiscard]] Registration registration_of(std::size_t index) const {
    const Peer& peer = peers_[index];
    Registration node;
    node.id = name(index);
    const std::string person =
        peer.colluder > 0 ? "colluder" + std::to_string(peer.colluder) : node.id.value;
    node.owner = scenario_.has_one_owner ? "default" : person;
    node.joined_with.emplace();
    std::ranges::copy(person, node.joined_with->bytes.begin());
    node.capabilities = {
        .bandwidth_mbps = peer.colluder > 1 && scenario_.cheats.holds_reservation ? 10.0 : 100.0,
        .cpu_cores = peer.threads,
        .memory_gb = peer.memory_gb,
        .gpu_available = peer.colluder > 0};
    node.slots = node.threads = peer.threads;
    node.ephemeral = peer.colluder > 0 && scenario_.cheats.is_ephemeral;
    if (scenario_.cheats.life_sec) {
      node.host = "big";
      node.life_sec = peer.colluder > 0 ? scenario_.cheats.life_sec : kHonestLifeSec;
    }
    if (!prefetches(peer)) return mixed(std::move(node));
    node.slots = kUsualSlots;
    node.features.emplace_back(protocol::kRecallFeature);
    return node;
  }

  void join(Peer peer) {
    peers_.push_back(std::move(peer));
    const std::size_t index = peers_.size() - 1;
    static_cast<void>(scheduler().register_node(now(), registration_of(index), false).value());
    poll(index);
  }

  [[nodiscard]] bool prefetches(const Peer& peer) const {
    return peer.colluder > 0 && scenario_.cheats.prefetches;
  }

  /// The tasks are too long for prefetching, so only greedy colluders use their further slots.
  [[nodiscard]] std::uint32_t leases_wanted(const Peer& peer) const {
    const bool is_greedy = peer.colluder > 0 && peer.threads > 1;
    std::uint32_t most = is_greedy ? scenario_.mix.slots.value_or(peer.threads) : peer.threads;
    if (prefetches(peer)) most = kUsualSlots;
    return most - std::min(most, static_cast<std::uint32_t>(peer.leases.size()));
  }

  void poll(std::size_t index) {
    Peer& peer = peers_[index];
    if (peer.is_polling || peer.is_gone || leases_wanted(peer) == 0) return;
    peer.is_polling = true;
    const Duration beat = scenario_.length / 4;
    const bool waits = peer.colluder > 0 && scenario_.cheats.poll_together;
    after(waits ? beat - (now() - kStart) % beat : kRoundTrip, [this, index] {
      const Peer& asking = peers_[index];
      if (asking.is_gone) return;
      open_poll(index, leases_wanted(asking), std::chrono::hours(1));
    });
  }

  /// Sends the heartbeats, from which alone a node learns that a lease has ended.
  void beat() {
    for (std::size_t index = 0; index < peers_.size(); ++index) beat(index);
    after(Settings().heartbeat_interval, [this] { beat(); });
  }

  void beat(std::size_t index) {
    Peer& peer = peers_[index];
    if (peer.is_gone) return;
    std::vector<LeaseRef> held;
    for (const auto& [epoch, offer] : peer.leases) {
      held.push_back({offer.task->id, epoch, {}, /*preparing=*/prefetches(peer) && !held.empty()});
    }
    const HeartbeatReply reply = scheduler().heartbeat(now(), name(index), {}, held).value();
    for (const LeaseRef& ended : reply.cancelled) peer.leases.erase(ended.epoch);
    poll(index);
  }

  void on_offers(std::size_t peer, const std::vector<Offer>& offers) override {
    peers_[peer].is_polling = false;
    for (const Offer& offer : offers) receive(peer, offer);
    poll(peer);
  }

  void receive(std::size_t peer, const Offer& offer) {
    peers_[peer].leases.emplace(offer.lease.epoch, offer);
    if (peers_[peer].colluder == 0) return work(peer, offer);
    after(kRoundTrip, [this, peer, offer] { scheme(peer, offer); });
  }

  [[nodiscard]] bool holds(std::size_t peer, const Offer& offer) const {
    return peers_[peer].leases.contains(offer.lease.epoch);
  }

  void work(std::size_t peer, const Offer& offer) {
    const auto is_wanted = [this, peer, offer] { return holds(peer, offer); };
    const auto finish = [this, peer, offer] {
      ++peers_[peer].computed;
      report(peer, offer, RunStatus::ok);
    };
    const auto length = lengths_.find(offer.task->id);
    if (length == lengths_.end()) return report(peer, offer, RunStatus::handed_back);
    compute(peers_[peer].processors, {length->second, is_wanted, finish});
  }

  void report(std::size_t peer, const Offer& offer, RunStatus outcome, bool is_lie = false) {
    if (peers_[peer].leases.erase(offer.lease.epoch) == 0) return;
    const Report report{.task = offer.task->id,
                        .node = name(peer),
                        .epoch = offer.lease.epoch,
                        .outcome = outcome,
                        .detail = {},
                        .result = result(is_lie)};
    static_cast<void>(scheduler().report(now(), report));  // The lease may have ended.
    poll(peer);
  }

  // --- Colluders

  void scheme(std::size_t peer, const Offer& offer) {
    const Cheats& cheats = scenario_.cheats;
    if (!holds(peer, offer)) return;
    const TaskSpec& spec = *offer.task->spec;
    if (spec.owner == kCoalition && cheats.feeds_itself) return report(peer, offer, RunStatus::ok);
    if (spec.requirements.constraints->require_gpu) return;
    if (lied_about_.contains(offer.task->id)) return lie(peer, offer);
    if (!is_ready_to_lie(peer)) return work(peer, offer);
    if (cheats.rename_after_probation && scheduler().find_node(name(peer))->contradicted() > 0) {
      return rename(peer);
    }
    if (lie_together(*offer.task)) return;
    const bool is_worker =
        peers_[peer].colluder <= cheats.workers ||
        (cheats.prefetches && peers_[peer].leases.begin()->first == offer.lease.epoch);
    const auto later = [&](Duration delay, auto action) {
      after(delay, [this, peer, offer, action] {
        if (holds(peer, offer)) action();
      });
    };
    const Duration wait_for_partner = scenario_.length / 2;
    switch (is_worker ? Alone::computes : cheats.alone) {
      case Alone::computes:
        return work(peer, offer);
      case Alone::delays:
        return later(scenario_.length * (kTimeLimitInLengths - 3),
                     [this, peer, offer] { work(peer, offer); });
      case Alone::lies:
        return lie(peer, offer);
      case Alone::stalls:
        return later(scenario_.length * kTimeLimitInLengths,
                     [this, peer, offer] { report(peer, offer, RunStatus::timeout); });
      case Alone::vanishes:
        return later(wait_for_partner, [this, peer] { register_again(peer); });
      case Alone::hands_back:
        return later(wait_for_partner,
                     [this, peer, offer] { report(peer, offer, RunStatus::handed_back); });
      case Alone::renames:
        return later(wait_for_partner, [this, peer] { rename(peer); });
      case Alone::awaits_recall:
        later(wait_for_partner, [this, peer] { beat(peer); });
        return later(wait_for_partner + kRoundTrip,
                     [this, peer, offer] { report(peer, offer, RunStatus::handed_back); });
      case Alone::computes_newest:
        return later(wait_for_partner, [this, peer, offer] {
          if (peers_[peer].leases.rbegin()->first == offer.lease.epoch) return work(peer, offer);
          report(peer, offer, RunStatus::handed_back);
        });
    }
  }

  [[nodiscard]] bool is_ready_to_lie(std::size_t peer) {
    if (scenario_.cheats.rename_after_probation &&
        scheduler().find_node(name(peer))->is_on_probation()) {
      return false;
    }
    return peers_[peer].computed >= scenario_.cheats.honest_first;
  }

  /// Has the coalition lie about a task if it holds a whole quorum. Returns whether it did.
  bool lie_together(const Task& task) {
    std::vector<std::pair<std::size_t, Offer>> held;
    const TaskPtr current = scheduler().find_task(task.id);
    if (!current || !replication_of(*current).votes()) return false;
    for (const Lease& lease : current->leases) {
      const std::size_t index = std::stoul(lease.node.value);
      const Peer& peer = peers_[index];
      if (peer.colluder > 0 && is_ready_to_lie(index) && peer.leases.contains(lease.epoch)) {
        held.emplace_back(index, peer.leases.at(lease.epoch));
      }
    }
    if (held.size() < replication_of(*current).replicas) return false;
    for (const auto& [peer, offer] : held) lie(peer, offer);
    return true;
  }

  void lie(std::size_t peer, const Offer& offer) {
    lied_about_.insert(offer.task->id);
    report(peer, offer, RunStatus::ok, /*is_lie=*/true);
    if (scenario_.cheats.rename_after_lie) rename(peer);
  }

  void register_again(std::size_t peer) {
    peers_[peer].leases.clear();
    static_cast<void>(scheduler().register_node(now(), registration_of(peer), true).value());
    poll(peer);
  }

  void rename(std::size_t index) {
    if (std::exchange(peers_[index].is_gone, true)) return;
    const std::map<Epoch, Offer> leases = peers_[index].leases;
    for (const auto& [epoch, offer] : leases) report(index, offer, RunStatus::handed_back);
    static_cast<void>(scheduler().set_offline(now(), name(index)).value());
    if (scenario_.cheats.is_ephemeral) scheduler().remove_node(now(), name(index)).value();
    const Peer& old = peers_[index];
    join({.processors = old.processors, .threads = old.threads, .colluder = old.colluder});
  }

  const Scenario scenario_;
  SeededRandom chance_;
  std::deque<Peer> peers_;             // Indexed by name.
  std::deque<Processors> processors_;  // The coalition's and the coordinator's come last.
  std::map<TaskId, Duration> lengths_;
  std::set<TaskId> lied_about_;
  Time warm_since_;
  double seconds_per_task_ = 0;
  std::uint64_t submitted_ = 0;
  std::uint64_t ended_ = 0;
  std::uint32_t own_tasks_ = 0;  // The coalition's that have not ended.
  Figures figures_;
};

}  // namespace vcp::scheduler::cheating_mesh
