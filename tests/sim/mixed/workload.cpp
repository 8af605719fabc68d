// SPDX-License-Identifier: Apache-2.0
#include "workload.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <numbers>

namespace vcp::sim::mixed {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kMachines = 24;
constexpr std::size_t kJobs = 6'000;
constexpr std::uint64_t kSizes = 150;

constexpr Duration kMedianLength = 2s;
constexpr double kLogDeviationOfLengths = 1.9;

/// A longer task would decide the time to finish alone, whatever the scheduler does.
constexpr Duration kMaxLength = 120s;

/// Gaps with this deviation of their logarithm have a coefficient of variation of 1.6.
constexpr double kLogDeviationOfGaps = 1.13;
constexpr Duration kMedianGap = 700ms;
constexpr std::uint64_t kMaxBurst = 60;

double lognormal(double deviation, Random& random) {
  const double radius = std::sqrt(-2 * std::log(1 - random.uniform()));
  return std::exp(deviation * radius * std::cos(2 * std::numbers::pi * random.uniform()));
}

Duration scaled(Duration time, double factor) {
  return std::max(std::chrono::round<Duration>(time * factor), Duration(1));
}

std::vector<Machine> unequal_machines(bool has_churn, Random& random) {
  std::vector<Machine> machines;
  for (std::size_t i = 0; i < kMachines; ++i) {
    Machine machine{.threads = 1U << i % 5, .has_gpu = i % 6 == 3};
    machine.memory_mb = std::uint64_t{machine.threads} * (512U << random.below(3));
    if (i % 4 == 1) machine.round_trip = Duration(20 + 2 * random.below(40));
    if (has_churn && i % 6 == 2) {
      Machine& lost = machines.emplace_back(machine);
      lost.lost_at = scaled(300s, random.uniform());
      machine.joins_at = *lost.lost_at + 20s;
    }
    machines.push_back(machine);
  }
  return machines;
}

/// Returns what the tasks of one burst have in common.
Job next_burst(Duration arrives_at, const Traits& traits, Random& random) {
  Job job{.arrives_at = arrives_at};
  if (traits.has_owners) {
    job.owner = std::array{"ada", "bob", "eve"}.at(random.below(3));
    job.priority = random.below(10) == 0 ? 8 : 5;
  }
  job.needs_gpu = traits.has_sizes && random.below(12) == 0;
  job.has_quorum = traits.has_quorums && random.below(3) == 0;
  return job;
}

}  // namespace

Workload cluster_workload(const Traits& traits, Random& random) {
  Workload workload{.machines = unequal_machines(traits.has_churn, random)};
  workload.settings.poison_nodes = kMachines;  // No task here is to blame for a lost node.
  std::vector<std::uint32_t> sizes;
  while (sizes.size() < kSizes) {
    sizes.push_back(
        static_cast<std::uint32_t>(std::clamp(400 * lognormal(0.9, random), 16., 4096.)));
  }
  for (Duration now = 1s; workload.jobs.size() < kJobs;) {
    const Job burst = next_burst(now, traits, random);
    for (std::uint64_t left = 1 + random.below(kMaxBurst); left > 0; --left) {
      Job& job = workload.jobs.emplace_back(burst);
      job.length =
          std::min(scaled(kMedianLength, lognormal(kLogDeviationOfLengths, random)), kMaxLength);
      if (traits.has_sizes) job.memory_mb = sizes[random.below(kSizes)];
      if (traits.has_gangs && !job.needs_gpu && !job.has_quorum && random.below(50) == 0) {
        job.nodes = 2U << random.below(3);
        job.memory_mb = std::min(job.memory_mb, 512U);
      }
    }
    if (traits.has_owners) now += scaled(kMedianGap, lognormal(kLogDeviationOfGaps, random));
  }
  return workload;
}

}  // namespace vcp::sim::mixed
