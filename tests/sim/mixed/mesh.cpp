// SPDX-License-Identifier: Apache-2.0
#include "mesh.hpp"

#include <algorithm>
#include <deque>
#include <functional>
#include <memory>
#include <utility>

#include "leases/prefetch.hpp"
#include "scheduler/event_loop.hpp"
#include "vcp/model/protocol/prefetch.hpp"

namespace vcp::sim::mixed {
namespace {

using namespace std::chrono_literals;
using namespace scheduler;

constexpr Duration kPollWait = 30s;
constexpr Duration kWatchInterval = 2s;
constexpr Duration kLongestRun = 12h;

class Simulation final : EventLoop {
 public:
  Simulation(const Workload& workload, Nodes nodes, std::uint64_t seed)
      : EventLoop(seed, workload.settings), workload_(workload), nodes_(nodes) {
    figures_.waits.resize(workload.jobs.size());
    figures_.unfinished = workload.jobs.size();
  }

  Figures run() {
    for (const Machine& machine : workload_.machines) {
      Peer& peer = peers_.emplace_back(machine, peers_.size());
      after(machine.joins_at, [this, &peer] { join(peer); });
    }
    for (std::size_t job = 0; job < workload_.jobs.size(); ++job) {
      after(workload_.jobs[job].arrives_at, [this, job] { submit(job); });
    }
    after(kLongestRun, [] {});
    while (ended_ < workload_.jobs.size() && now() < stop()) step();
    return figures_;
  }

 private:
  struct Held {
    Offer offer;
    Time since;
    RunStatus outcome = RunStatus::ok;

    [[nodiscard]] std::uint64_t memory_mb() const { return offer.task->spec->memory_mb(); }
    [[nodiscard]] int priority() const { return offer.task->spec->priority; }
    [[nodiscard]] Epoch epoch() const { return offer.lease.epoch; }
  };

  struct Peer {
    Peer(const Machine& its_machine, std::size_t its_number)
        : machine(its_machine), number(its_number), free_mb(machine.memory_mb) {}

    const Machine& machine;
    std::size_t number;
    std::uint64_t free_mb;
    std::deque<Held> waiting;
    std::vector<Held> running;
    std::vector<Held> finished;
    std::vector<Held> sent;
    std::optional<node::Load::Seconds> per_task;
    bool is_polling = false;
    bool is_reporting = false;
    bool is_watching_queue = false;
    bool was_in_cooldown = false;
  };

  [[nodiscard]] Time stop() const { return kStart + workload_.stops_at.value_or(kLongestRun); }

  /// Does something after `delay`, unless the node has been lost by then.
  void later(Peer& peer, Duration delay, std::function<void()> action) {
    if (peer.machine.lost_at && now() + delay >= kStart + *peer.machine.lost_at) return;
    after(delay, std::move(action));
  }
  void transmit(Peer& peer, std::function<void()> on_arrival) {
    later(peer, peer.machine.round_trip / 2, std::move(on_arrival));
  }

  // --- The coordinator

  void submit(std::size_t number) {
    const Job& job = workload_.jobs[number];
    TaskSpec spec;
    spec.owner = job.owner;
    spec.priority = job.priority;
    spec.limits.memory_mb = job.memory_mb;
    spec.requirements.min_nodes = job.nodes;
    spec.requirements.max_execution_time_sec = kMaxPlainSeconds;
    if (job.needs_gpu) spec.requirements.constraints = Constraints{.require_gpu = true};
    if (job.has_quorum) spec.verification = {.mode = VerificationMode::quorum, .adaptive = false};
    jobs_[scheduler().submit(now(), std::move(spec)).value()->id] = number;
  }

  void on_rerun(const TaskPtr& task) override {
    Verdict verdict;
    verdict.assembled = std::make_shared<const TaskResult>(result(false));
    after(Duration(1), [this, task, verdict] { scheduler().verified(now(), task->id, verdict); });
  }

  void on_end(const Task& task) override {
    ++ended_;
    figures_.last_end = now() - kStart;
    if (task.status == TaskStatus::completed) --figures_.unfinished;
  }

  // --- Getting leases

  void join(Peer& peer) {
    Registration node;
    node.id = name(peer.number);
    node.owner = node.id.value;
    node.capabilities = {.bandwidth_mbps = 100,
                         .cpu_cores = peer.machine.threads,
                         .memory_gb = static_cast<double>(peer.machine.memory_mb) / 1'024,
                         .gpu_available = peer.machine.has_gpu};
    node.slots = kUsualSlots;
    node.threads = peer.machine.threads;
    node.engine = "wasmtime-sim/0123456789abcdef/x86_64/rules-1";
    if (nodes_ == Nodes::current) node.features.emplace_back(protocol::kRecallFeature);
    static_cast<void>(scheduler().register_node(now(), std::move(node), false).value());
    keep_beating(peer);
    watch(peer);
  }

  [[nodiscard]] node::Load load(const Peer& peer) const {
    const auto count = [](const auto& leases) { return static_cast<std::uint32_t>(leases.size()); };
    node::Load load{.slots = kUsualSlots,
                    .threads = peer.machine.threads,
                    .sent = count(peer.sent),
                    .held = count(peer.waiting) + count(peer.running) + count(peer.finished),
                    .waiting = count(peer.waiting),
                    .finished = count(peer.finished),
                    .per_task = peer.per_task,
                    .round_trip = peer.machine.round_trip};
    for (const Held& held : peer.running) load.running.emplace_back(now() - held.since);
    return load;
  }

  void poll(Peer& peer) {
    const std::uint32_t wanted = peer.is_polling ? 0 : node::leases_to_request(load(peer));
    if (wanted == 0) return;
    peer.is_polling = true;
    later(peer, node::lease_request_delay(load(peer), wanted), [this, &peer, wanted] {
      const std::uint32_t most = std::max(wanted, node::leases_to_request(load(peer)));
      transmit(peer, [this, &peer, most] { open_poll(peer.number, most, kPollWait); });
    });
  }

  void on_offers(std::size_t number, const std::vector<Offer>& offers) override {
    transmit(peers_[number], [this, &peer = peers_[number], offers] {
      for (const Offer& offer : offers) accept(peer, {.offer = offer, .since = now()});
      peer.is_polling = false;
      work(peer);
      poll(peer);
      watch_queue(peer);
    });
  }

  void accept(Peer& peer, Held held) {
    auto place = peer.waiting.end();
    if (nodes_ == Nodes::current) {
      place =
          std::ranges::upper_bound(peer.waiting, held.priority(), std::greater(), &Held::priority);
    }
    peer.waiting.insert(place, std::move(held));
  }

  // --- Running them

  void work(Peer& peer) {
    while (!peer.waiting.empty() && peer.running.size() < peer.machine.threads &&
           peer.waiting.front().memory_mb() <= peer.free_mb) {
      Held& held = peer.running.emplace_back(std::move(peer.waiting.front()));
      peer.waiting.pop_front();
      held.since = now();
      peer.free_mb -= held.memory_mb();
      const std::size_t number = jobs_.at(held.offer.task->id);
      const Job& job = workload_.jobs[number];
      if (!figures_.waits[number]) figures_.waits[number] = now() - kStart - job.arrives_at;
      figures_.thread_time[job.owner] += std::min(job.length, stop() - now());
      later(peer, job.length, [this, &peer, epoch = held.epoch()] {
        if (std::optional<Held> ended = stop_running(peer, epoch)) finish(peer, std::move(*ended));
      });
    }
  }

  std::optional<Held> stop_running(Peer& peer, Epoch epoch) {
    const auto found = std::ranges::find(peer.running, epoch, &Held::epoch);
    if (found == peer.running.end()) return std::nullopt;
    Held held = std::move(*found);
    peer.running.erase(found);
    peer.free_mb += held.memory_mb();
    peer.per_task = node::average_task_time(peer.per_task, now() - held.since);
    return held;
  }

  void finish(Peer& peer, Held held) {
    peer.finished.push_back(std::move(held));
    work(peer);
    report(peer);
  }

  void report(Peer& peer) {
    if (peer.finished.empty() || std::exchange(peer.is_reporting, true)) return;
    later(peer, node::batching_delay(load(peer)), [this, &peer] {
      peer.sent = std::exchange(peer.finished, {});
      transmit(peer, [this, &peer] { take_results(peer); });
      poll(peer);
    });
  }

  void take_results(Peer& peer) {
    for (const Held& held : peer.sent) {
      const Report report{.task = held.offer.task->id,
                          .node = name(peer.number),
                          .epoch = held.epoch(),
                          .rank = held.offer.lease.rank,
                          .outcome = held.outcome,
                          .detail = {},
                          .result = result(false)};
      static_cast<void>(scheduler().report(now(), report));  // The lease may have ended.
    }
    const bool is_in_cooldown = scheduler().find_node(name(peer.number))->in_cooldown;
    if (is_in_cooldown && !peer.was_in_cooldown) ++figures_.cooldowns;
    peer.was_in_cooldown = is_in_cooldown;
    transmit(peer, [this, &peer] {
      peer.sent.clear();
      peer.is_reporting = false;
      report(peer);
      poll(peer);
    });
  }

  // --- Leases that wait too long

  void watch(Peer& peer) {
    std::erase_if(peer.waiting, [&](const Held& held) {
      if (now() - held.since <= node::kMaxQueueTime) return false;
      peer.finished.emplace_back(held).outcome = RunStatus::handed_back;
      ++figures_.returned;
      return true;
    });
    work(peer);
    report(peer);
    poll(peer);
    later(peer, kWatchInterval, [this, &peer] { watch(peer); });
  }

  void watch_queue(Peer& peer) {
    if (nodes_ == Nodes::older || peer.waiting.empty()) return;
    if (std::exchange(peer.is_watching_queue, true)) return;
    const Duration delay = protocol::recall_delay(peer.machine.round_trip);
    const Time due = std::ranges::min_element(peer.waiting, {}, &Held::since)->since + delay;
    if (due <= now()) beat(peer);
    later(peer, due <= now() ? delay : due - now(), [this, &peer] {
      peer.is_watching_queue = false;
      watch_queue(peer);
    });
  }

  void keep_beating(Peer& peer) {
    beat(peer);
    later(peer, workload_.settings.heartbeat_interval, [this, &peer] { keep_beating(peer); });
  }

  void beat(Peer& peer) {
    std::vector<LeaseRef> leases;
    const auto list = [&leases](const auto& all, std::optional<double> progress) {
      for (const Held& held : all) {
        leases.push_back({held.offer.task->id, held.epoch(), progress, /*preparing=*/!progress});
      }
    };
    list(peer.waiting, std::nullopt);
    list(peer.running, 0.0);
    list(peer.finished, 1.0);
    list(peer.sent, 1.0);
    transmit(peer, [this, &peer, leases] {
      const Telemetry measured{.avg_latency_ms = 1'000 * seconds(peer.machine.round_trip)};
      const auto reply = scheduler().heartbeat(now(), name(peer.number), measured, leases).value();
      transmit(peer, [this, &peer, reply] { cancel(peer, reply.cancelled); });
    });
  }

  void cancel(Peer& peer, const std::vector<LeaseRef>& leases) {
    for (const LeaseRef& lease : leases) {
      figures_.returned += std::erase_if(
          peer.waiting, [&](const Held& held) { return held.epoch() == lease.epoch; });
      stop_running(peer, lease.epoch);
    }
    work(peer);
    poll(peer);
  }

  const Workload& workload_;
  const Nodes nodes_;
  std::deque<Peer> peers_;  // Indexed by name.
  std::map<TaskId, std::size_t> jobs_;
  std::size_t ended_ = 0;
  Figures figures_;
};

}  // namespace

Figures simulate(const Workload& workload, Nodes nodes, std::uint64_t seed) {
  return Simulation(workload, nodes, seed).run();
}

}  // namespace vcp::sim::mixed
