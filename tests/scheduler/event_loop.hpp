// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <stdexcept>
#include <string>
#include <utility>

#include "scheduler/mix.hpp"
#include "scheduler/verification/invariants.hpp"
#include "vcp/base/random.hpp"
#include "vcp/scheduler/scheduler.hpp"

namespace vcp::scheduler {

/// Drives the real scheduler in simulated time, and checks the invariants of each changed task. A
/// simulated mesh derives from it and plays the nodes, which are numbered from 0.
class EventLoop {
 public:
  virtual ~EventLoop() = default;

 protected:
  static constexpr Time kStart{Duration(1'700'000'000'000)};

  explicit EventLoop(std::uint64_t seed, Settings settings = {}, Mix mix = {})
      : random_(seed), scheduler_(std::move(settings), random_), mix_(mix), variation_(seed + 1) {}

  virtual void on_offers(std::size_t node, const std::vector<Offer>& offers) = 0;
  virtual void on_rerun(const TaskPtr& task) = 0;
  virtual void on_end(const Task& task) = 0;

  static NodeId name(std::size_t node) { return {std::to_string(node)}; }
  static double seconds(Duration time) { return std::chrono::duration<double>(time).count(); }

  static TaskResult result(bool is_lie) {
    TaskResult made;
    made.output_sha256 = sha256(is_lie ? "lie" : "truth");
    return made;
  }

  [[nodiscard]] Scheduler& scheduler() { return scheduler_; }
  [[nodiscard]] Time now() const { return now_; }

  /// Returns the task or the node with the differences of the mix.
  [[nodiscard]] TaskSpec mixed(TaskSpec spec) {
    mix_.vary(spec, variation_);
    return spec;
  }
  [[nodiscard]] Registration mixed(Registration node) const {
    node.slots = mix_.slots.value_or(node.slots);
    return node;
  }

  void after(Duration delay, std::function<void()> event) {
    events_.emplace(now_ + delay, std::move(event));
  }

  void open_poll(std::size_t node, std::uint32_t wanted, Duration wait) {
    const PollId id{++polls_};
    pollers_[id] = node;
    scheduler_.poll(id, name(node), wanted, now_ + wait).value();
  }

  /// Runs one cycle at the time of the next event, of which there must be one.
  void step() {
    const Time next = events_.begin()->first;
    begin_cycle(std::max(now_, std::min(next, scheduler_.next_event().value_or(next))));
    end_cycle();
  }

  void begin_cycle(Time time) {
    now_ = time;
    scheduler_.advance(now_);
  }

  /// Runs the events that are due, places tasks, and passes on the changes.
  void end_cycle() {
    while (!events_.empty() && events_.begin()->first <= now_) {
      events_.extract(events_.begin()).mapped()();
    }
    scheduler_.place(now_);
    const Changes changes = scheduler_.take_changes(++commit_);
    for (const PollResponse& response : changes.polls) {
      on_offers(pollers_.extract(response.poll).mapped(), response.offers);
    }
    for (const TaskPtr& task : changes.to_verify) on_rerun(task);
    for (const TaskChange& change : changes.tasks) {
      const std::string_view broken = invariants::broken_in(*change.record);
      if (!broken.empty()) throw std::logic_error(std::string(broken));
      if (is_final(change.record->status)) on_end(*change.record);
    }
  }

 private:
  SeededRandom random_;
  Scheduler scheduler_;
  Mix mix_;
  SeededRandom variation_;
  std::multimap<Time, std::function<void()>> events_;
  std::map<PollId, std::size_t> pollers_;
  Time now_ = kStart;
  std::uint64_t polls_ = 0;
  std::uint64_t commit_ = 0;
};

}  // namespace vcp::scheduler
