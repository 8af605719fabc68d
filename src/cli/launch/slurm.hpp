// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "slurm_jobs.hpp"
#include "slurm_limits.hpp"
#include "vcp/base/result.hpp"

namespace vcp::cli {

/// Submits, lists and withdraws this user's jobs of one name. Slurm's own messages go to standard
/// error.
struct Slurm {
  std::string job_name;
  std::filesystem::path directory;  ///< The jobs run here, and write their logs here.
  std::chrono::seconds time_limit{};
  std::string command;               ///< The line of shell that each job runs.
  std::vector<std::string> options;  ///< The user's options for sbatch.

  /// Returns the command that submits one job.
  [[nodiscard]] std::vector<std::string> submission() const;
  [[nodiscard]] Result<std::uint64_t> submit() const;

  /// Asks Slurm whether it would accept a job, and submits none.
  [[nodiscard]] Result<> try_submission() const;

  /// Finds out what a job would be allowed, and warns if `time_limit` is more. Slurm accepts such a
  /// job by default, and never starts it.
  [[nodiscard]] JobLimits check_limits() const;

  /// Returns the active jobs, and those that ended in the last few minutes.
  [[nodiscard]] Result<std::vector<SlurmJob>> list() const;

  /// Cancels those of the jobs that are still queued.
  [[nodiscard]] Result<> withdraw(const std::vector<std::uint64_t>& ids) const;

  [[nodiscard]] std::filesystem::path log_of(std::uint64_t id) const;
};

/// Returns why the launcher cannot pass this word on to sbatch, or "" if it can.
[[nodiscard]] std::string sbatch_option_problem(const std::string& word);

/// Warns of each of these options, and of each variable for sbatch, that will have no effect.
void warn_of_ignored_slurm_settings(const std::vector<std::string>& options);

/// Removes all but a few harmless variables from this process, because sbatch copies them into its
/// jobs. Its option `--export` is no substitute: that makes a job read the user's login scripts.
void keep_only_job_environment();

}  // namespace vcp::cli
