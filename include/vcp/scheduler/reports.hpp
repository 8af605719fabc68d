// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/scheduler/model.hpp"

namespace vcp::scheduler {

/// A node's report on how a lease ended. The state file in a result's `claim` must have been found
/// to match the claim's last checkpoint.
struct Report {
  TaskId task;
  NodeId node;
  Epoch epoch{};
  std::uint32_t rank = 0;
  RunStatus outcome = RunStatus::ok;
  std::string detail;
  TaskResult result;
  bool unfit = false;       ///< The node handed the task back and can never run it.
  bool over_quota = false;  ///< The owner's storage quota caused `output_too_large`.
  /// The coordinator has found its own copy of the lease's starting state damaged or missing.
  bool is_state_lost = false;
};

/// Handles a report whose lease is no longer live. Returns the task if the report duplicates one
/// that was already applied, and fails with `conflict` otherwise.
[[nodiscard]] Result<TaskPtr> handle_late_report(const TaskPtr& task, const Report& report);

/// A lease that a node lists in its heartbeat.
struct LeaseRef {
  TaskId task;
  Epoch epoch{};
  std::optional<double> progress = {};  ///< From 0 to 1, as reported by the node.
  bool preparing = false;               ///< The node is still downloading or compiling.
};

/// The reason why the coordinator has not stored a result that a node has offered.
enum class StorageDelay : std::uint8_t { under_way, failed };

struct HeartbeatReply {
  NodePtr node;
  std::vector<LeaseRef> cancelled;  ///< Leases that the node listed, and must drop.
};

/// The outcome of the coordinator's verification of a task.
struct Verdict {
  struct Refusal {
    Epoch epoch{};
    RunStatus reason = RunStatus::refuted;
    std::string detail;
  };
  std::vector<Refusal> refused;                 ///< Results that failed verification.
  std::string undecided = {};                   ///< Why no decision was possible, or empty.
  std::shared_ptr<const TaskResult> assembled;  ///< The combined result of a gang.
  std::vector<CoordinatorRun> runs = {};        ///< One run for each rank in `ranks_to_run`.
  Duration wasted_time{0};     ///< If undecided: time spent on runs that timed out.
  bool is_state_lost = false;  ///< If undecided: the starting state is damaged or missing.
};

/// Returns the ranks that the coordinator must run itself to verify the task. Of a task with
/// checkpoints it runs only `stretch_to_rerun`, and the result has a `claim` and a log.
[[nodiscard]] std::vector<std::uint32_t> ranks_to_run(const Task& task);

/// Returns why the coordinator runs a task that is in verification.
[[nodiscard]] RerunPurpose purpose_of_rerun(const Task& task);

/// Returns whether the coordinator acts as the referee of a quorum that has asked for none, because
/// its answers differ and no further node can run it.
[[nodiscard]] bool is_being_settled(const Task& task);

}  // namespace vcp::scheduler
