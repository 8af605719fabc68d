// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "vcp/scheduler/model.hpp"

namespace vcp::scheduler {

/// The scheduling weight and the quotas of one owner.
struct OwnerPolicy {
  double weight = 1;  ///< The owner's share within a priority is proportional to this.
  std::uint64_t max_pending = UINT64_MAX;
  std::uint64_t max_running = UINT64_MAX;
  std::uint8_t max_priority = 9;  ///< A task with a higher priority is treated as if it had this.
  // The coordinator, not the scheduler, enforces the following limits.
  std::uint64_t max_stored_bytes = UINT64_MAX;  ///< Bytes in the content store.
  std::uint64_t max_objects = UINT64_MAX;       ///< Modules, blobs, circuits and FL client tokens.
  std::uint64_t max_fl_jobs = UINT64_MAX;

  friend bool operator==(const OwnerPolicy&, const OwnerPolicy&) = default;
};

struct Settings {
  Duration lease_ttl{30'000};
  Duration heartbeat_interval{10'000};
  std::uint32_t missed_heartbeats = 3;  ///< A node that misses this many is offline.
  Duration retry_backoff{100};          ///< Doubles with each failure, with jitter.
  Duration max_retry_backoff{30'000};
  /// How long a node may prepare a lease before the task's time limit starts to count.
  Duration max_preparation = std::chrono::hours(1);
  Duration prefer_other_node{2'000};   ///< How long a retry avoids nodes where the task failed.
  std::uint32_t max_placements = 100;  ///< Limit per task, regardless of how its leases ended.
  std::uint32_t poison_nodes = 3;      ///< A task fails once its lease was lost on this many nodes.
  /// How long a task with a verified state waits for a node that can continue from it.
  Duration fit_node_wait = std::chrono::hours(24);
  std::optional<Duration> forget_nodes_after = {};  ///< If set, nodes silent this long are removed.
  Strategy strategy = Strategy::weighted;           ///< Default for tasks that do not specify one.
  Duration gang_patience{2'000};     ///< How long a task waits before it may reserve nodes.
  std::uint32_t trusted_after = 10;  ///< Consecutive confirmed results that adaptive quorums need.
  double recheck_cost = 1;    ///< For `automatic`: the cost of a recheck, relative to a node's run.
  double coalition = 0.01;    ///< For `automatic`: the fraction of nodes assumed to collude.
  double audit_budget = 0.1;  ///< The share of agreeing refereed quorums that may be audited.
  std::uint32_t coordinator_threads = 2;  ///< How many tasks the coordinator can run at once.
  Duration min_draw_wait{1'000};          ///< A drawn node is awaited for at least this long.
  OwnerPolicy any_owner;
  std::map<std::string, OwnerPolicy> owners;  ///< Per-owner overrides of `any_owner`.

  [[nodiscard]] const OwnerPolicy& policy(const std::string& owner) const;
};

}  // namespace vcp::scheduler
