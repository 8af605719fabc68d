// SPDX-License-Identifier: Apache-2.0
// What placement costs: the choice of a node with the update of its class's index, and whole tasks
// from submission to result, equal or mixed.
#include <benchmark/benchmark.h>

#include <array>
#include <chrono>
#include <deque>
#include <memory>

#include "queues/ready.hpp"
#include "vcp/scheduler/scheduler.hpp"

namespace {

using namespace vcp;
using namespace vcp::model;
using namespace vcp::scheduler;

constexpr Time kStart{Duration(1'700'000'000'000)};

Registration registration(std::uint64_t number, Random& random) {
  Registration node;
  node.id.value = "node-" + std::to_string(number);
  node.owner = "owner";
  node.region = "region-" + std::to_string(number % 16);
  node.type = NodeType::compute;
  node.capabilities = {.bandwidth_mbps = 100 + 900 * random.uniform(),
                       .cpu_cores = 8,
                       .memory_gb = 1e6,
                       .gpu_available = number % 2 == 0};
  node.slots = node.threads = 4'096;
  node.labels = {{"zone", "z" + std::to_string(number % 4)}, {"disk", "ssd"}};
  return node;
}

/// So many constraints that about half of the nodes meet with 3, and one in eight with 8.
BoxedDefault<Constraints> constrained(std::int64_t count) {
  Constraints wanted;
  if (count >= 3) {
    wanted.require_gpu = true;
    wanted.node_type = NodeType::compute;
    wanted.min_memory_gb = 1;
  }
  if (count >= 8) {
    wanted.labels = {{"zone", "z0"}, {"disk", std::nullopt}};
    wanted.min_health_score = 10;
    wanted.min_bandwidth_mbps = 100;
    wanted.max_latency_ms = 90;
    for (int i = 0; i < 16; i += 2) wanted.regions.push_back("region-" + std::to_string(i));
  }
  return wanted;
}

/// One placement as the index sees it: choose, count the lease, look at the node anew.
void choose(benchmark::State& state) {
  const auto strategy = static_cast<Strategy>(state.range(0));
  const auto count = static_cast<std::uint64_t>(state.range(1));
  const BoxedDefault<Constraints> wanted = constrained(state.range(2));
  SeededRandom seed(1);
  BufferedRandom random(seed);
  Regions regions;
  ReadyNodes ready(strategy);
  std::vector<Node> nodes(count);
  std::vector<RegionId> region(count);
  for (std::uint64_t i = 0; i < count; ++i) {
    nodes[i].registration = registration(i, random);
    nodes[i].telemetry = Telemetry{.avg_latency_ms = 80 * random.uniform()};
    region[i] = regions.intern(nodes[i].registration.region);
    if (meets(nodes[i], wanted)) ready.put(static_cast<Handle>(i), nodes[i], region[i], 1);
  }
  std::uint64_t grants = 0;
  for (auto _ : state) {
    const Handle chosen = ready.choose(random, regions);
    Node& node = nodes[chosen];
    node.leases = (node.leases + 1) % 1'000;
    Regions::Load& load = regions[region[chosen]];
    ++load.leases;
    load.last_granted = ++grants;
    ready.put(chosen, node, region[chosen], 1);
  }
  state.SetLabel(std::string(to_string(strategy)));
}

void every_case(benchmark::internal::Benchmark* bench) {
  for (int strategy = 0; strategy < 5; ++strategy) {
    for (const int nodes : {1'000, 10'000, 100'000}) {
      for (const int constraints : {0, 3, 8}) bench->Args({strategy, nodes, constraints});
    }
  }
}
BENCHMARK(choose)->Apply(every_case)->ArgNames({"strategy", "nodes", "constraints"});

void register_nodes(benchmark::State& state) {
  SeededRandom random(1);
  std::vector<Registration> nodes;
  for (std::int64_t i = 0; i < state.range(0); ++i) {
    nodes.push_back(registration(static_cast<std::uint64_t>(i), random));
  }
  for (auto _ : state) {
    state.PauseTiming();
    auto scheduler = std::make_unique<Scheduler>(Settings{}, random);
    auto copies = nodes;
    state.ResumeTiming();
    for (Registration& node : copies) {
      benchmark::DoNotOptimize(scheduler->register_node(kStart, std::move(node), false));
    }
    state.PauseTiming();
    scheduler.reset();
    state.ResumeTiming();
  }
  state.SetItemsProcessed(state.iterations() * state.range(0));
}
BENCHMARK(register_nodes)->Arg(100'000)->Unit(benchmark::kMillisecond);

/// A turn of the writer with a hundred tasks on one of many nodes that wait for work, their leases
/// and their results; `pending` other tasks can run nowhere.
void task_through_core(benchmark::State& state) {
  constexpr std::uint32_t kTasks = 100;
  SeededRandom random(1);
  Scheduler scheduler(Settings{}, random);
  for (std::int64_t i = 0; i < state.range(0); ++i) {
    const Registration node = registration(static_cast<std::uint64_t>(i), random);
    benchmark::DoNotOptimize(scheduler.register_node(kStart, node, false));
  }
  for (std::int64_t i = 0; i < state.range(1); ++i) {
    TaskSpec spec;
    spec.owner = "owner";
    spec.requirements.constraints = Constraints{.labels = {{"there", "is none"}}};
    benchmark::DoNotOptimize(scheduler.submit(kStart, std::move(spec)));
  }
  benchmark::DoNotOptimize(scheduler.take_changes(1));
  std::uint64_t polls = 0;
  std::uint64_t commit = 1;
  for (auto _ : state) {
    for (std::uint32_t i = 0; i < kTasks; ++i) {
      TaskSpec spec;
      spec.owner = "owner";
      benchmark::DoNotOptimize(scheduler.submit(kStart, std::move(spec)));
    }
    const NodeId node{"node-" + std::to_string(polls % static_cast<std::uint64_t>(state.range(0)))};
    benchmark::DoNotOptimize(
        scheduler.poll(PollId{++polls}, node, kTasks, kStart + Duration(1'000)));
    scheduler.place(kStart);
    const Changes changes = scheduler.take_changes(++commit);
    for (const PollResponse& answer : changes.polls) {
      for (const Offer& offer : answer.offers) {
        Report report;
        report.task = offer.task->id;
        report.node = node;
        report.epoch = offer.lease.epoch;
        benchmark::DoNotOptimize(scheduler.report(kStart, report));
      }
    }
    benchmark::DoNotOptimize(scheduler.take_changes(++commit));
  }
  state.SetItemsProcessed(state.iterations() * kTasks);
}
BENCHMARK(task_through_core)
    ->ArgNames({"nodes", "pending"})
    ->Args({1'000, 0})
    ->Args({100'000, 0})
    ->Args({1'000, 1'000'000});

enum class Difference : std::uint8_t { none, sizes, bounds, labels, owners };

/// Nodes of four threads that always ask for work, and tasks that differ in one way.
class BusyMesh {
 public:
  static constexpr std::uint32_t kTasksPerCycle = 100;

  BusyMesh(Difference difference, std::uint64_t nodes) : difference_(difference), nodes_(nodes) {
    for (std::uint64_t i = 0; i < nodes; ++i) {
      Registration node = registration(i, random_);
      node.slots = node.threads = kThreads;
      node.capabilities.memory_gb = 16;
      node.labels["name"] = node.id.value;
      benchmark::DoNotOptimize(scheduler_.register_node(kStart, node, false));
      poll(node.id);
    }
  }

  void submit(std::int64_t count) {
    for (; count > 0; --count) {
      const auto variant = static_cast<std::uint32_t>(++tasks_ * 7 % kVariants);
      TaskSpec spec;
      spec.owner = difference_ == Difference::owners ? "owner-" + std::to_string(variant) : "owner";
      if (difference_ == Difference::sizes) spec.limits.memory_mb = 64 + variant;
      if (difference_ == Difference::bounds) {
        spec.requirements.constraints = Constraints{.min_memory_gb = 1e-3 * variant};
      } else if (difference_ == Difference::labels) {
        const std::string name = "node-" + std::to_string(tasks_ % nodes_);
        spec.requirements.constraints = Constraints{.labels = {{"name", name}}};
      }
      benchmark::DoNotOptimize(scheduler_.submit(kStart, std::move(spec)));
    }
  }

  /// Returns the number of leases that were granted.
  std::size_t place() {
    scheduler_.place(kStart);
    const std::size_t before = running_.size();
    for (const PollResponse& answer : scheduler_.take_changes(++commit_).polls) {
      running_.insert(running_.end(), answer.offers.begin(), answer.offers.end());
      poll(answer.offers.at(0).lease.node);
    }
    return running_.size() - before;
  }

  void finish(std::size_t count) {
    for (; count > 0 && !running_.empty(); --count, running_.pop_front()) {
      Report report;
      report.task = running_.front().task->id;
      report.node = running_.front().lease.node;
      report.epoch = running_.front().lease.epoch;
      benchmark::DoNotOptimize(scheduler_.report(kStart, report));
    }
    benchmark::DoNotOptimize(scheduler_.take_changes(++commit_));
  }

 private:
  static constexpr std::uint32_t kThreads = 4;
  static constexpr std::uint64_t kVariants = 4'000;

  void poll(const NodeId& node) {
    benchmark::DoNotOptimize(
        scheduler_.poll(PollId{++polls_}, node, kThreads, kStart + Duration(1'000)));
  }

  const Difference difference_;
  const std::uint64_t nodes_;
  SeededRandom random_{1};
  Scheduler scheduler_{Settings{}, random_};
  std::deque<Offer> running_;
  std::uint64_t tasks_ = 0;
  std::uint64_t polls_ = 0;
  std::uint64_t commit_ = 0;
};

/// Whole tasks in a steady flow, behind a backlog or on idle nodes. The counters are microseconds
/// for each task; placing includes the polls.
void mixed_tasks(benchmark::State& state) {
  constexpr std::array kLabels{"equal", "4,000 sizes", "4,000 bounds", "a label for each node",
                               "4,000 owners"};
  BusyMesh mesh(static_cast<Difference>(state.range(0)),
                static_cast<std::uint64_t>(state.range(1)));
  mesh.submit(state.range(2) + BusyMesh::kTasksPerCycle);
  while (mesh.place() > 0) {
  }
  const auto measure = [&state](const char* name, auto step) {
    const auto start = std::chrono::steady_clock::now();
    step();
    const std::chrono::duration<double, std::micro> took = std::chrono::steady_clock::now() - start;
    state.counters[name].value += took.count() / BusyMesh::kTasksPerCycle;
    state.counters[name].flags = benchmark::Counter::kAvgIterations;
  };
  for (auto _ : state) {
    measure("finish", [&] { mesh.finish(BusyMesh::kTasksPerCycle); });
    measure("submit", [&] { mesh.submit(BusyMesh::kTasksPerCycle); });
    measure("place", [&] { mesh.place(); });
  }
  state.SetItemsProcessed(state.iterations() * BusyMesh::kTasksPerCycle);
  state.SetLabel(kLabels.at(static_cast<std::size_t>(state.range(0))));
}
BENCHMARK(mixed_tasks)
    ->ArgNames({"difference", "nodes", "backlog"})
    ->ArgsProduct({{0, 1, 2, 3, 4}, {1'000}, {0, 20'000}})
    ->ArgsProduct({{0, 1, 3}, {100'000}, {0}})
    ->Unit(benchmark::kMicrosecond);

}  // namespace
