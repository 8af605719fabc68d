// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "vcp/scheduler/model.hpp"

namespace vcp::scheduler {

/// Tests a node against one constraint, ignoring its status and its free slots and memory.
/// `constraints` lists all checks, with the names and in the order that `explain` shows.
struct ConstraintCheck {
  std::string_view name;
  bool (*passes)(const Node& node, const Constraints& wanted);
};
[[nodiscard]] std::span<const ConstraintCheck> constraints();
[[nodiscard]] bool meets(const Node& node, const BoxedDefault<Constraints>& wanted);

/// Returns whether the node's current state allows it to receive new work.
[[nodiscard]] bool accepts_work(const Node& node);

/// Returns whether the node's last heartbeat said that it asks for no work at present.
[[nodiscard]] inline bool is_paused(const Node& node) {
  return node.telemetry && !node.telemetry->paused.empty();
}

/// A task goes only to other nodes once this many transient ones could not finish it. A single
/// transient node gets the same number of tries.
inline constexpr std::uint8_t kMaxTransientLosses = 3;

/// This many leases of a task may be lost on ephemeral nodes, at the end of a node's time, or
/// before they have started, without using a retry. Further ones count, which stops a task that
/// kills every node.
inline constexpr std::uint8_t kMaxExcusedLosses = 10;

/// Returns whether a transient node has used up its tries at a task.
[[nodiscard]] inline bool has_lost_too_often(const Drop& drop) {
  return drop.losses >= kMaxTransientLosses;
}

[[nodiscard]] inline bool avoids_transient_nodes(const Task& task) {
  return task.transient_losses >= kMaxTransientLosses;
}

/// Returns whether the node has said that it can never run the task, or is transient and avoided.
[[nodiscard]] bool is_unfit(const Node& node, const Task& task);

/// Returns the memory that the node offers, in whole MiB.
[[nodiscard]] std::uint64_t memory_mb_of(const Node& node);

/// Returns whether the node has enough memory for the task when it is idle.
[[nodiscard]] bool has_memory(const Node& node, std::uint64_t needed_mb);
[[nodiscard]] bool has_memory(const Node& node, const TaskSpec& spec);

/// Returns whether the node currently has a free slot and enough memory for the task.
[[nodiscard]] bool has_room(const Node& node, const TaskSpec& spec);

/// Returns whether one more lease would get one of the node's threads at once.
[[nodiscard]] inline bool has_free_thread(const Node& node) {
  return node.leases < node.registration.threads;
}

}  // namespace vcp::scheduler
