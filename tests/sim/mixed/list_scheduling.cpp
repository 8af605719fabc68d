// SPDX-License-Identifier: Apache-2.0
#include "list_scheduling.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <tuple>
#include <utility>

namespace vcp::sim::mixed {
namespace {

class ListScheduler {
 public:
  explicit ListScheduler(const Workload& workload)
      : workload_(workload), free_(workload.machines.size()) {}

  Duration run() {
    for (std::size_t i = 0; i < workload_.machines.size(); ++i) {
      const Machine& machine = workload_.machines[i];
      at(machine.joins_at,
         [this, i, &machine] { free_[i] = {machine.threads, machine.memory_mb}; });
    }
    for (const Job& job : workload_.jobs) {
      for (int run = job.has_quorum ? 2 : 1; run > 0; --run) {
        at(job.arrives_at, [this, &job] { queue(job); });
      }
    }
    while (!events_.empty()) {
      now_ = events_.begin()->first;
      while (!events_.empty() && events_.begin()->first == now_) {
        events_.extract(events_.begin()).mapped()();
      }
      while (start_one()) {
      }
    }
    return last_end_;
  }

 private:
  struct Room {
    std::uint32_t threads = 0;
    std::uint64_t memory_mb = 0;
  };

  /// The jobs are in one array, so their addresses are in order of arrival.
  using Jobs = std::multiset<const Job*>;

  void at(Duration time, std::function<void()> event) { events_.emplace(time, std::move(event)); }
  void queue(const Job& job) { pending_[{-job.priority, job.owner}].insert(&job); }

  [[nodiscard]] std::vector<std::size_t> machines_for(const Job& job,
                                                      const std::vector<std::size_t>& idle) const {
    std::vector<std::size_t> found;
    for (const std::size_t i : idle) {
      const bool suits = !job.needs_gpu || workload_.machines[i].has_gpu;
      if (suits && free_[i].memory_mb >= job.memory_mb) found.push_back(i);
      if (found.size() == job.nodes) return found;
    }
    return {};
  }

  bool start_one() {
    std::vector<std::size_t> idle;
    for (std::size_t i = 0; i < free_.size(); ++i) {
      if (free_[i].threads > 0 && now_ < lost_at(i)) idle.push_back(i);
    }
    if (idle.empty()) return false;
    std::map<std::tuple<int, int, const Job*>, Jobs*> turns;
    for (auto& [key, jobs] : pending_) {
      if (!jobs.empty()) turns[{key.first, threads_[key.second], *jobs.begin()}] = &jobs;
    }
    for (const auto& [order, jobs] : turns) {
      for (auto job = jobs->begin(); job != jobs->end(); ++job) {
        const std::vector<std::size_t> machines = machines_for(**job, idle);
        if (machines.empty()) continue;
        start(*jobs->extract(job).value(), machines);
        return true;
      }
    }
    return false;
  }

  void start(const Job& job, const std::vector<std::size_t>& machines) {
    Duration end = now_ + job.length;
    Duration lost = Duration::max();
    for (const std::size_t i : machines) {
      --free_[i].threads;
      free_[i].memory_mb -= job.memory_mb;
      ++threads_[job.owner];
      lost = std::min(lost, lost_at(i));
    }
    const bool is_lost = lost < end;
    if (is_lost) end = lost + workload_.settings.lease_ttl;
    at(end, [this, &job, machines, is_lost] {
      for (const std::size_t i : machines) {
        ++free_[i].threads;
        free_[i].memory_mb += job.memory_mb;
        --threads_[job.owner];
      }
      if (is_lost) queue(job);
      last_end_ = now_;
    });
  }

  [[nodiscard]] Duration lost_at(std::size_t machine) const {
    return workload_.machines[machine].lost_at.value_or(Duration::max());
  }

  const Workload& workload_;
  std::vector<Room> free_;
  std::multimap<Duration, std::function<void()>> events_;
  std::map<std::pair<int, std::string>, Jobs> pending_;
  std::map<std::string, int> threads_;
  Duration now_{0};
  Duration last_end_{0};
};

}  // namespace

Duration list_scheduling_time(const Workload& workload) { return ListScheduler(workload).run(); }

}  // namespace vcp::sim::mixed
