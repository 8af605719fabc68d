// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "vcp/base/random.hpp"
#include "vcp/scheduler/settings.hpp"

/// Runs work of mixed durations, sizes and owners on unequal nodes, in simulated time.
namespace vcp::sim::mixed {

struct Machine {
  std::uint32_t threads = 1;
  std::uint64_t memory_mb = 65'536;
  Duration round_trip{2};
  bool has_gpu = false;
  Duration joins_at{0};
  std::optional<Duration> lost_at = {};  ///< It falls silent then.
};

struct Job {
  Duration arrives_at{0};
  Duration length{0};
  std::string owner = "ada";
  std::uint8_t priority = 5;
  std::uint32_t memory_mb = 256;
  std::uint32_t nodes = 1;
  bool needs_gpu = false;
  bool has_quorum = false;
};

struct Workload {
  std::vector<Machine> machines = {};
  std::vector<Job> jobs = {};  ///< In order of arrival.
  scheduler::Settings settings = {};
  std::optional<Duration> stops_at = {};  ///< Without this, it runs until all jobs have ended.

  void add(std::size_t count, const Job& job) { jobs.insert(jobs.end(), count, job); }
};

/// The ways in which a cluster's work departs from equal tasks, besides its durations.
struct Traits {
  bool has_sizes = false;   ///< Memory limits and constraints differ.
  bool has_owners = false;  ///< Several owners submit in bursts, at different priorities.
  bool has_gangs = false;
  bool has_churn = false;
  bool has_quorums = false;
};

/// Returns work that is calibrated on published traces; docs/internals/performance.md names them.
[[nodiscard]] Workload cluster_workload(const Traits& traits, Random& random);

}  // namespace vcp::sim::mixed
