// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/responses.hpp"
#include "api/session.hpp"
#include "slurm.hpp"
#include "vcp/base/time.hpp"

namespace vcp::cli {

/// The labels by which a launcher recognizes its nodes.
inline constexpr std::string_view kLauncherLabel = "launcher";
inline constexpr std::string_view kSlurmJobLabel = "slurm_job";

/// Keeps as many jobs in Slurm's queue as the demand calls for. It stores nothing: Slurm's list of
/// jobs is the only record, so a restart or a lost reply of sbatch cannot lead to duplicates.
class Launcher {
 public:
  struct Settings {
    std::string name;
    std::string pool;  ///< The query that describes the nodes to `/cluster/demand`.
    std::uint64_t max_jobs = 1;
    std::uint64_t backlog = 1;
    std::uint64_t memory_mb = 0;  ///< For the tasks of one job. If 0, the nodes will show it.
    Duration interval{};
  };

  Launcher(Session& session, const Slurm& slurm, Settings settings)
      : session_(session), slurm_(slurm), settings_(std::move(settings)) {}

  /// Submits and withdraws jobs until a signal arrives or the coordinator refuses to answer, and
  /// then withdraws the queued ones.
  [[nodiscard]] Result<> run();

  /// Says what `run` would do first, and changes nothing. Warns of tasks that need more than
  /// `job_memory_mb`.
  [[nodiscard]] Result<std::string> forecast(std::optional<std::uint64_t> job_memory_mb);

 private:
  struct Job {
    SlurmJob listed;
    bool has_joined = false;  ///< Its node has been seen in the mesh.
  };

  [[nodiscard]] Result<> step();
  [[nodiscard]] Result<> follow_jobs();
  void note_end(const Job& job, const SlurmJob* end);
  [[nodiscard]] Result<> follow_nodes();
  [[nodiscard]] Result<DemandInfo> ask_demand();
  [[nodiscard]] std::uint64_t jobs_to_queue(const DemandInfo& demand) const;
  void submit(std::uint64_t count);
  [[nodiscard]] Result<> withdraw_beyond(std::uint64_t kept);
  void back_off(const std::string& why);
  void watch_progress(const DemandInfo& demand);
  void report(const DemandInfo& demand);

  [[nodiscard]] std::vector<std::uint64_t> queued() const;
  [[nodiscard]] std::uint64_t count_jobs(SlurmJob::Stage stage) const;
  [[nodiscard]] std::uint64_t memory_mb() const;

  Session& session_;
  const Slurm& slurm_;
  const Settings settings_;
  std::map<std::uint64_t, Job> jobs_;  // The jobs that have not ended, by id.

  // The size of the largest job so far, or 0. Its node knows better than Slurm.
  std::uint64_t processors_ = 0;
  std::uint64_t node_threads_ = 0;
  std::uint64_t node_memory_mb_ = 0;

  Duration pause_{};  // The latest back-off, or 0 if a job has worked since.
  std::chrono::steady_clock::time_point resume_at_;
  std::string last_report_;
  bool has_unfit_tasks_ = false;

  std::pair<std::uint64_t, std::uint64_t> last_demand_;  // All threads, and the waiting ones.
  std::uint64_t ended_in_vain_ = 0;  // The jobs that have ended well since the demand last changed.
  bool has_new_end_ = false;
};

}  // namespace vcp::cli
