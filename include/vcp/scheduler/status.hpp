// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "vcp/scheduler/model.hpp"

namespace vcp::scheduler {

/// Verification counters since startup.
struct TrustCounts {
  std::uint64_t confirmed = 0;              ///< Results that matched other nodes or a recheck.
  std::uint64_t disputed = 0;               ///< Results that were found to be wrong.
  std::uint64_t rechecked = 0;              ///< Tasks that the coordinator reran.
  std::uint64_t spot_checks = 0;            ///< Spot checks of trusted nodes.
  std::uint64_t accepted_adaptively = 0;    ///< Results of trusted nodes accepted unchecked.
  std::uint64_t audits_by_coordinator = 0;  ///< Agreeing quorums that the coordinator repeated.
  std::uint64_t audits_by_nodes = 0;        ///< Agreeing quorums that went to a further node.
  std::uint64_t redraws = 0;                ///< Replicas whose drawn node did not take them.
};

/// Totals over all tasks and nodes, updated with each change.
struct Counts {
  std::uint64_t pending = 0;
  std::uint64_t running = 0;
  std::uint64_t verifying = 0;
  std::array<std::uint64_t, 4> nodes{};  ///< Indexed by NodeStatus.
  std::uint64_t cores = 0;               ///< CPU cores of all nodes that are not offline.
  std::uint64_t threads = 0;             ///< The threads of the same nodes.
  std::uint64_t memory_mb = 0;           ///< The memory of the same nodes.
  std::uint64_t health_micros = 0;       ///< Sum of all nodes' health scores, in millionths.
  std::uint64_t error_nanos = 0;         ///< Sum of all nodes' error rates, in billionths.
  std::uint64_t on_probation = 0;        ///< Nodes on probation.
  std::uint64_t paused = 0;              ///< Nodes that are online, but have paused themselves.
  TrustCounts trust;

  /// One node's contribution to the totals.
  struct Contribution {
    NodeStatus status = NodeStatus::online;
    std::uint64_t cores = 0;
    std::uint64_t threads = 0;
    std::uint64_t memory_mb = 0;
    std::uint64_t health_micros = 0;
    std::uint64_t error_nanos = 0;
    bool on_probation = false;
    bool is_paused = false;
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
  reservation,  ///< Nodes keep room for this task, or the free ones keep it for another.
  turn,
  other_tasks,  ///< Some of its predecessors have not ended.
};
[[nodiscard]] std::span<const std::string_view> names_of(WaitReason);
[[nodiscard]] std::string_view to_string(WaitReason reason);

/// The reasons that a pending task can have, with those first that most likely need an operator.
inline constexpr std::array kPendingReasons{
    WaitReason::eligible_nodes, WaitReason::quota, WaitReason::back_off,   WaitReason::reservation,
    WaitReason::free_slots,     WaitReason::turn,  WaitReason::other_tasks};

/// The reason why a node does not get a task now.
enum class Obstacle : std::uint8_t {
  unsuitable,   ///< It fails a requirement, or accepts no work.
  refuted,      ///< Its result for this task was rejected.
  took_part,    ///< It holds a replica, or has returned one.
  handed_back,  ///< It handed the task back or lost it.
  failed,       ///< The task failed there.
  same_owner,   ///< A node of its owner has taken part.
  related,      ///< It may be the same machine as a node that has taken part.
  transient,    ///< Several transient nodes could not finish the task.
  ends_soon,    ///< It has less time left than the task needs since it was cut short.
  probation,    ///< The task needs a confirmation, which a node on probation cannot give.
  excluded,     ///< The task itself rules it out.
  busy,         ///< It has no room for the task, or is paused.
  reserved,     ///< It keeps its room for another task.
  not_asking,   ///< It has room, but is not asking for work.
  none,
};

/// Describes why a task is waiting, and its position in the queue.
struct WaitStatus {
  WaitReason waiting_for = WaitReason::nothing;
  std::optional<std::uint64_t> position = {};  ///< Tasks ahead, by priority and submission order.
  std::optional<Time> until = {};              ///< The end of the back-off.
  std::vector<NodeId> reserved = {};           ///< The nodes that keep room for this task.
  std::optional<std::uint8_t> capped_priority = {};  ///< Set if its own is above its owner's cap.
  std::vector<Epoch> preparing = {};  ///< Leases whose nodes are still downloading or compiling.
  std::vector<Epoch> queued = {};     ///< Leases that wait on their nodes for a thread.
  std::vector<TaskId> tasks_before = {};    ///< Tasks that must end first.
  std::vector<SetId> sets_before = {};      ///< Sets that must end first.
  std::vector<NodeId> unstored = {};        ///< Its nodes whose results the storage does not take.
  std::optional<Time> fit_node_until = {};  ///< The end of its wait for a fit node.

  std::uint32_t nodes_needed = 0;  ///< How many more nodes the task needs at once.
  /// How many nodes have each Obstacle.
  std::array<std::uint64_t, std::to_underlying(Obstacle::none) + 1> nodes{};
  std::optional<NodeId> drawn = {};  ///< The node that was drawn for the next replica.
  bool only_to_confirm = false;      ///< It has its quorum, and the next run only confirms that.
  bool answers_differ = false;
  bool is_answer_held =
      false;  ///< Its one answer would do, if its node were not in a disagreement.

  [[nodiscard]] std::uint64_t nodes_with(Obstacle obstacle) const {
    return nodes.at(std::to_underlying(obstacle));
  }

  /// Returns how many nodes could get the task, now or when they have room.
  [[nodiscard]] std::uint64_t eligible() const {
    return nodes_with(Obstacle::busy) + nodes_with(Obstacle::reserved) +
           nodes_with(Obstacle::not_asking) + nodes_with(Obstacle::none);
  }
};

}  // namespace vcp::scheduler
