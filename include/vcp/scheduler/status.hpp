// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "vcp/scheduler/model.hpp"

namespace vcp::scheduler {

/// Verification counters since startup.
struct TrustCounts {
  std::uint64_t confirmed = 0;            ///< Results that matched other nodes or a recheck.
  std::uint64_t disputed = 0;             ///< Results that were found to be wrong.
  std::uint64_t rechecked = 0;            ///< Tasks that the coordinator reran.
  std::uint64_t spot_checks = 0;          ///< Spot checks of trusted nodes.
  std::uint64_t accepted_adaptively = 0;  ///< Results of trusted nodes accepted unchecked.
};

/// Totals over all tasks and nodes, updated with each change.
struct Counts {
  std::uint64_t pending = 0;
  std::uint64_t running = 0;
  std::uint64_t verifying = 0;
  std::array<std::uint64_t, 4> nodes{};  ///< Indexed by NodeStatus.
  std::uint64_t cores = 0;               ///< CPU cores of all nodes that are not offline.
  std::uint64_t health_micros = 0;       ///< Sum of all nodes' health scores, in millionths.
  std::uint64_t error_nanos = 0;         ///< Sum of all nodes' error rates, in billionths.
  TrustCounts trust;

  /// One node's contribution to the totals.
  struct Contribution {
    NodeStatus status = NodeStatus::online;
    std::uint64_t cores = 0;
    std::uint64_t health_micros = 0;
    std::uint64_t error_nanos = 0;
  };
  [[nodiscard]] static Contribution of(const Node& node);
  void add(const Contribution& node);
  void subtract(const Contribution& node);

  [[nodiscard]] std::uint64_t all_nodes() const;
  [[nodiscard]] double average_health() const;  ///< Returns 0 if there are no nodes.
};

/// The reason why a task is waiting.
enum class WaitReason : std::uint8_t {
  nothing,
  result,
  verification,
  back_off,
  eligible_nodes,
  free_slots,
  quota,
  reservation,  ///< Suitable nodes are reserved for a gang, or this gang is still reserving nodes.
  turn,
  other_tasks,  ///< Some of its predecessors have not ended.
};
[[nodiscard]] std::span<const std::string_view> names_of(WaitReason);
[[nodiscard]] std::string_view to_string(WaitReason reason);

/// Describes why a task is waiting, and its position in the queue.
struct WaitStatus {
  WaitReason waiting_for = WaitReason::nothing;
  std::optional<std::uint64_t> position = {};  ///< Tasks ahead, by priority and submission order.
  std::optional<Time> until = {};              ///< The end of the back-off.
  std::uint64_t nodes_reserved = 0;            ///< Nodes reserved for this gang so far.
  std::vector<Epoch> preparing = {};  ///< Leases whose nodes are still downloading or compiling.
  std::vector<TaskId> tasks_before = {};  ///< Tasks that must end first.
  std::vector<SetId> sets_before = {};    ///< Sets that must end first.
};

}  // namespace vcp::scheduler
