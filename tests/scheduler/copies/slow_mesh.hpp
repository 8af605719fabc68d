// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "scheduler/event_loop.hpp"
#include "vcp/base/random.hpp"

/// Runs one set through the real scheduler, on 100 simulated nodes of which 10 are ten times
/// slower. A task takes 45 to 75 seconds on the others.
namespace vcp::scheduler::slow_mesh {

struct Scenario {
  std::uint32_t tasks = 1'000;
  Verification verification = {};
  double lies = 0;          ///< The share of the tasks on which 10 nodes return the same lie.
  bool liars_wait = false;  ///< A lie takes as long as the task, instead of no time.
};

struct Figures {
  double seconds = 0;        ///< Until the set ended.
  double ideal_seconds = 0;  ///< If the runs that it needs could be divided evenly among all nodes.
  double work = 0;           ///< In seconds of a fast node, including runs that were stopped.
  std::uint64_t completed = 0;
  std::uint64_t wrong = 0;
  std::uint64_t wrong_by_copies = 0;  ///< Wrong results of tasks whose copies won.
  std::uint64_t copies_started = 0;
  std::uint64_t copies_won = 0;
};

class Simulation final : EventLoop {
 public:
  Simulation(Scenario scenario, std::uint64_t seed)
      : EventLoop(seed), scenario_(std::move(scenario)) {
    SeededRandom shapes(~seed);
    for (std::uint32_t i = 0; i < scenario_.tasks; ++i) {
      shapes_.push_back({.length = Duration(45'000 + shapes.below(30'000)),
                         .is_lied_about = shapes.uniform() < scenario_.lies});
    }
  }

  [[nodiscard]] Figures run(bool copies) {
    for (std::size_t node = 0; node < kNodes; ++node) join(node);
    const SetId id = submit_set(copies);
    beat();
    while (!scheduler().find_set(id)->has_ended() && now() < kStart + std::chrono::hours(24))
      step();
    for (std::size_t node = 0; node < kNodes; ++node) stop(node);
    const SetPtr set = scheduler().find_set(id);
    figures_.seconds = seconds(now() - kStart);
    figures_.completed = set->completed;
    figures_.copies_started = set->copies_started;
    figures_.copies_won = set->copies_won;
    return figures_;
  }

 private:
  static constexpr std::size_t kNodes = 100;
  static constexpr Duration kRoundTrip{20};

  struct Shape {
    Duration length;
    bool is_lied_about = false;
  };

  struct Run {
    Offer offer;
    Time since;
  };

  static int slowness(std::size_t node) { return node % 10 == 0 ? 10 : 1; }
  static bool is_liar(std::size_t node) { return node % 10 == 5; }

  [[nodiscard]] const Shape& shape(const Task& task) const {
    return shapes_[task.spec->set->index];
  }

  SetId submit_set(bool copies) {
    const SetId id =
        scheduler().create_set(now(), {.tasks = scenario_.tasks, .copies = copies})->id;
    double speed = 0;
    for (std::size_t node = 0; node < kNodes; ++node) speed += 1.0 / slowness(node);
    for (const Shape& each : shapes_) {
      TaskSpec spec;
      spec.set = SetPosition{.set = id};
      spec.verification = scenario_.verification;
      spec.requirements.max_execution_time_sec = 3'600;
      figures_.ideal_seconds += seconds(each.length) * replication_of(spec).replicas / speed;
      static_cast<void>(scheduler().submit(now(), std::move(spec)).value());
    }
    return id;
  }

  void on_end(const Task& task) override {
    if (task.status != TaskStatus::completed || task.result()->matches(result(false))) return;
    ++figures_.wrong;
    if (task.copies->won) ++figures_.wrong_by_copies;
  }

  void on_rerun(const TaskPtr& task) override {
    Verdict verdict;
    if (!ranks_to_run(*task).empty()) {
      verdict.runs.push_back({.result = std::make_shared<const TaskResult>(result(false))});
    }
    after(verdict.runs.empty() ? kRoundTrip : shape(*task).length,
          [this, task, verdict] { scheduler().verified(now(), task->id, verdict); });
  }

  // --- Nodes

  void join(std::size_t node) {
    Registration registration;
    registration.id = name(node);
    registration.owner = name(node).value;
    registration.capabilities = {.bandwidth_mbps = 100, .cpu_cores = 1, .memory_gb = 4};
    static_cast<void>(scheduler().register_node(now(), std::move(registration), false).value());
    poll(node);
  }

  void poll(std::size_t node) {
    after(kRoundTrip, [this, node] { open_poll(node, 1, std::chrono::hours(48)); });
  }

  /// Sends the heartbeats, from which alone a node learns that its lease has ended.
  void beat() {
    for (std::size_t node = 0; node < kNodes; ++node) {
      std::vector<LeaseRef> held;
      if (const auto& run = runs_[node])
        held.push_back({run->offer.task->id, run->offer.lease.epoch});
      if (scheduler().heartbeat(now(), name(node), {}, held).value().cancelled.empty()) continue;
      stop(node);
      poll(node);
    }
    after(Settings().heartbeat_interval, [this] { beat(); });
  }

  void on_offers(std::size_t node, const std::vector<Offer>& offers) override {
    const Offer& offer = offers.at(0);
    runs_[node] = Run{.offer = offer, .since = now()};
    const bool lies = is_liar(node) && shape(*offer.task).is_lied_about;
    const bool is_instant = lies && !scenario_.liars_wait;
    const Report report{.task = offer.task->id,
                        .node = name(node),
                        .epoch = offer.lease.epoch,
                        .detail = {},
                        .result = result(lies)};
    after(is_instant ? kRoundTrip : shape(*offer.task).length * slowness(node), [=, this] {
      if (!runs_[node] || runs_[node]->offer.lease.epoch != report.epoch) return;
      static_cast<void>(scheduler().report(now(), report));  // The lease may have ended.
      stop(node);
      poll(node);
    });
  }

  void stop(std::size_t node) {
    if (runs_[node]) figures_.work += seconds(now() - runs_[node]->since) / slowness(node);
    runs_[node].reset();
  }

  const Scenario scenario_;
  std::vector<Shape> shapes_;  // Indexed by the task's position in the set.
  std::vector<std::optional<Run>> runs_{kNodes};
  Figures figures_;
};

}  // namespace vcp::scheduler::slow_mesh
