// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

namespace vcp::sim {

/// The situations whose occurrences are counted, because a promise shows nothing unless the runs
/// reach the situation that it is about.
enum class Path : std::uint8_t {
  update_accepted,
  update_repeated,
  update_refused,
  stale_update_counted,
  round_closed,
  round_closed_at_deadline,
  round_extended,
  round_recovered,
  aggregation_recovered,
  aggregation_failed,
  job_paused,
  job_paused_at_deadline,
  job_resumed,
  job_completed,
  job_deleted,
  job_deleted_while_aggregating,
  job_rolled_back,
  best_model_outlasted,
  bucket_away,
  bucket_full,
  object_stored_late,
  object_deleted,
  object_deleted_late,
  task_ending_delivered,
  set_ending_delivered,
  job_ending_delivered,
  call_refused,
  call_lost,
  call_repeated_after_failure,
  call_repeated_after_crash,
  delivery_recovered,
  long_task_ended,
  lie_passed,
  state_handed_over,
  replica_kept,
  replica_replaced,
  claim_outvoted,
  dispute_in_one_interval,
  state_withheld,
  state_poisoned,
  interval_sampled,
  interval_audited,
  task_went_back,
  rerun_recovered,
};

inline constexpr auto kPathNames = std::to_array<std::string_view>({
    "updates accepted",
    "updates repeated",
    "updates refused",
    "stale updates counted",
    "rounds closed",
    "rounds closed at their deadline",
    "rounds extended",
    "rounds with updates recovered",
    "aggregations begun again after a restart",
    "aggregations that failed",
    "jobs paused on request",
    "jobs paused at a deadline",
    "jobs resumed",
    "jobs completed",
    "jobs deleted",
    "jobs deleted during an aggregation",
    "failed writes that undid a change to a job",
    "best models kept beyond the newest",
    "requests to a bucket that was away",
    "uploads to a bucket that was full",
    "uploads that reached the bucket late",
    "objects deleted",
    "deletions that reached the bucket late",
    "endings of tasks delivered",
    "endings of sets delivered",
    "endings of jobs delivered",
    "webhook calls refused",
    "webhook calls or their responses lost",
    "webhook calls repeated after a failure",
    "webhook calls repeated after a crash",
    "pending deliveries recovered",
    "tasks with checkpoints that ended truly",
    "those that ended after a lie had passed",
    "states verified before the end of a stretch",
    "replicas kept for the next stretch",
    "replicas replaced",
    "claims outvoted",
    "disputes settled in one interval",
    "checks whose state nobody supplied",
    "runs that could not resume their state",
    "intervals sampled for a recheck",
    "intervals audited",
    "tasks that went back to an earlier state",
    "checks of intervals recovered",
});
static_assert(kPathNames.size() == std::to_underlying(Path::rerun_recovered) + 1U);

using PathCounts = std::array<std::size_t, kPathNames.size()>;

}  // namespace vcp::sim
