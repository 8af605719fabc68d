// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/ids.hpp"
#include "vcp/base/time.hpp"
#include "vcp/protocol/node.hpp"

namespace vcp::mesh {

enum class NodeType : std::uint8_t { compute, gateway, storage, validator, any };

/// Draining takes precedence over safe mode, offline over both.
enum class NodeStatus : std::uint8_t { online, safe_mode, draining, offline };

[[nodiscard]] std::span<const std::string_view> names_of(NodeType);
[[nodiscard]] std::span<const std::string_view> names_of(NodeStatus);

[[nodiscard]] std::string_view to_string(NodeType type);
[[nodiscard]] std::optional<NodeType> parse_node_type(std::string_view text);
[[nodiscard]] std::string_view to_string(NodeStatus status);
[[nodiscard]] std::optional<NodeStatus> parse_node_status(std::string_view text);

using protocol::Capabilities;
using protocol::Telemetry;

/// When a node is put into safe mode: strictly above the first two, at the third. A node that is
/// far away is no danger, so that only a line that is as good as broken counts.
struct SafetyPolicy {
  double max_temperature_c = 85;
  double max_latency_ms = 5'000;
  std::uint32_t max_consecutive_errors = 25;
  bool states_latency = false;  ///< its owner set that bound

  /// The bound on latency that holds. Release 0.1.0 wrote its own default of 100 ms into records.
  [[nodiscard]] double latency_bound_ms() const;

  friend bool operator==(const SafetyPolicy&, const SafetyPolicy&) = default;
};

using Labels = std::map<std::string, std::string, std::less<>>;

/// What a node's owner says of it.
struct Registration {
  NodeId id;
  std::string owner;
  std::string region;
  NodeType type = NodeType::any;
  Capabilities capabilities;
  std::uint32_t slots = 1;    ///< leases that it may hold
  std::uint32_t threads = 1;  ///< of them, those that run at once
  Labels labels;
  SafetyPolicy safety_policy;
  std::string engine;                       ///< see wasm::Engine::name; empty if it did not say
  std::optional<TokenId> joined_with = {};  ///< the join token that it first registered with
  std::vector<std::string> features = {};   ///< of leases, that it supports; none in release 0.1.0

  friend bool operator==(const Registration&, const Registration&) = default;
};

/// A node as the coordinator knows it. Records that others can see never change; a change makes a
/// new record.
struct Node {
  Registration registration;
  Time registered_at;
  Time last_seen;
  Time redeclared_at = {};  ///< when it last registered again with other labels, region or kind
  std::optional<Telemetry> telemetry;  ///< of its last heartbeat

  bool offline = false;    ///< it has shut down, or missed too many heartbeats
  bool draining = false;   ///< no new work, because an administrator said so
  bool safe_mode = false;  ///< no new work but one trial, because its breaker tripped
  bool trial = false;      ///< in safe mode: the next task is the trial
  bool resting = false;    ///< no new work for a while: it hands back too much, or wasted a run

  std::uint32_t leases = 0;
  std::uint64_t reserved_mb = 0;  ///< memory that its leases may take, each by itself
  std::uint64_t largest_mb = 0;   ///< the most that one took since it last had none
  std::uint32_t consecutive_errors = 0;
  std::uint64_t completed = 0;
  std::uint64_t failed = 0;
  std::uint64_t disputed = 0;
  std::uint32_t valid_in_a_row = 0;  ///< results confirmed by others since the last wrong one

  std::uint64_t commit = 0;  ///< the commit that wrote it

  [[nodiscard]] const NodeId& id() const { return registration.id; }
  [[nodiscard]] NodeStatus status() const;
  [[nodiscard]] std::uint32_t slots_free() const;

  /// What its leases and one more of `memory_mb` may take at once: those that wait take none.
  [[nodiscard]] std::uint64_t memory_with(std::uint64_t memory_mb) const;
  [[nodiscard]] double bandwidth_mbps() const;  ///< measured, else as registered

  /// 0.5 without a history, else the success rate less 0.05 a dispute, at most 0.3; in 0..1.
  [[nodiscard]] double reputation() const;

  /// 0.4 bandwidth + 0.3 latency + 0.2 compute + 0.1 reputation, from 0 to 100.
  [[nodiscard]] double health_score() const;
};

using NodePtr = std::shared_ptr<const Node>;

}  // namespace vcp::mesh
