// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/base/system/environment.hpp"
#include "vcp/base/time.hpp"

/// Reads what Slurm has allocated to this process. Many clusters enforce that without cgroups or
/// affinity, by killing a job that takes more.
namespace vcp::node::slurm {

/// The limits that Slurm's variables state. Outside a job, there are none.
struct Share {
  std::optional<std::uint32_t> processors = {};
  std::optional<std::uint64_t> memory_mb = {};
  /// How many processes srun has started on this host. They share the host's or cgroup's memory.
  std::uint32_t processes = 1;
  std::vector<std::string> unreadable = {};  ///< the names of variables that were ignored
};

[[nodiscard]] Share read_share(const Environment& environment);

/// Returns the id by which squeue knows exactly this job, or "" outside a job.
[[nodiscard]] std::string job_id(const Environment& environment);

/// Returns the job's remaining time, or nullopt if it has no limit or there is no job. Asks squeue,
/// for at most 10 seconds, unless Slurm has set SLURM_JOB_END_TIME, which it does since 23.02.
[[nodiscard]] Result<std::optional<Duration>> time_left(const Environment& environment, Time now);

}  // namespace vcp::node::slurm
