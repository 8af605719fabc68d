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
#include "vcp/model/protocol/node.hpp"

namespace vcp::model {

enum class NodeType : std::uint8_t { compute, gateway, storage, validator, any };

/// If several statuses apply, offline takes precedence over draining, and draining over safe mode.
enum class NodeStatus : std::uint8_t { online, safe_mode, draining, offline };

[[nodiscard]] std::span<const std::string_view> names_of(NodeType);
[[nodiscard]] std::span<const std::string_view> names_of(NodeStatus);

[[nodiscard]] std::string_view to_string(NodeType type);
[[nodiscard]] std::optional<NodeType> parse_node_type(std::string_view text);
[[nodiscard]] std::string_view to_string(NodeStatus status);

using protocol::Capabilities;
using protocol::Telemetry;

/// Thresholds for safe mode. A node enters it when it exceeds the temperature or latency limit, or
/// reaches the error limit. Distant nodes are harmless, so the default latency limit only catches
/// connections that are practically unusable.
struct SafetyPolicy {
  double max_temperature_c = 85;
  double max_latency_ms = 5'000;
  std::uint32_t max_consecutive_errors = 25;
  bool has_explicit_latency = false;  ///< The node's owner set `max_latency_ms`.

  /// Returns the effective latency limit. Ignores the old default of 100 ms, which release 0.1.0
  /// wrote into its records.
  [[nodiscard]] double latency_bound_ms() const;

  friend bool operator==(const SafetyPolicy&, const SafetyPolicy&) = default;
};

using Labels = std::map<std::string, std::string, std::less<>>;

/// A node that may vanish at any moment, such as a browser tab, lists this among its features.
inline constexpr std::string_view kTransientFeature = "transient";

/// The properties that a node declares when it registers.
struct Registration {
  NodeId id;
  std::string owner;
  std::string region;
  NodeType type = NodeType::any;
  Capabilities capabilities;
  std::uint32_t slots = 1;    ///< How many leases the node may hold.
  std::uint32_t threads = 1;  ///< How many of its leases run concurrently.
  Labels labels;
  SafetyPolicy safety_policy;
  std::string engine;                          ///< See wasm::Engine::name. Empty if not declared.
  std::optional<TokenId> joined_with = {};     ///< The join token used at first registration.
  std::vector<std::string> features = {};      ///< Supported lease features; none in release 0.1.0.
  std::optional<TokenId> invited_with = {};    ///< The id of the invitation that it redeemed.
  bool ephemeral = false;                      ///< It is removed when it leaves or is lost.
  std::string host = {};                       ///< Empty if not declared.
  std::optional<std::uint32_t> life_sec = {};  ///< The time that it had left when it registered.

  /// Returns the join token or the invitation that admitted the node, if any.
  [[nodiscard]] const std::optional<TokenId>& credential() const {
    return joined_with ? joined_with : invited_with;
  }

  friend bool operator==(const Registration&, const Registration&) = default;
};

/// The credit that a node loses for each replica that it drops. In debt, this halves its share.
inline constexpr std::int32_t kCreditPerDrop = 4;

/// The coordinator's record of a node. Published records are immutable; a change creates a new
/// record.
struct Node {
  Registration registration;
  Time registered_at;
  Time last_seen;
  Time redeclared_at = {};  ///< When its labels, region, type or GPU availability last changed.
  std::optional<Telemetry> telemetry;  ///< From the last heartbeat.
  std::optional<Time> ends_at = {};
  std::optional<Duration> time_left = {};  ///< As of its last heartbeat or poll. Not durable.

  bool offline = false;      ///< The node shut down or missed too many heartbeats.
  bool draining = false;     ///< An administrator has stopped new work for the node.
  bool safe_mode = false;    ///< Its circuit breaker tripped; it only gets a trial task.
  bool trial = false;        ///< In safe mode: the next task is the trial.
  bool in_cooldown = false;  ///< Suspended for handing back too often or wasting a recheck.

  std::uint32_t leases = 0;
  std::uint64_t reserved_mb = 0;  ///< Sum of the memory that its leases may use.
  std::uint64_t largest_mb = 0;   ///< Memory of its largest lease since it was last idle.
  std::uint32_t consecutive_errors = 0;
  std::uint64_t completed = 0;
  std::uint64_t failed = 0;
  std::uint64_t disputed = 0;
  std::uint64_t doubted = 0;  ///< Contradicted results that a difference in rules may explain.
  std::uint32_t valid_in_a_row = 0;   ///< Confirmed results since the last contradicted one.
  std::uint64_t shared_offences = 0;  ///< Taken over from nodes with the same credential.
  Time caught_at = {};                ///< When a result was last contradicted; zero if unknown.
  /// Raises its share of quorums for recent confirmed work, or lowers it for dropped work.
  std::int32_t credit = 0;
  /// Its stretches that the coordinator has confirmed since `caught_at`. They shorten its
  /// probation, and earn no other trust.
  std::uint32_t confirmed_stretches = 0;
  /// The offences for which other nodes of its credential had served their probation when this one
  /// was caught. They lengthen its own probation.
  std::uint64_t served_offences = 0;

  std::uint64_t commit = 0;  ///< The commit that wrote this record.

  [[nodiscard]] const NodeId& id() const { return registration.id; }
  [[nodiscard]] NodeStatus status() const;
  [[nodiscard]] std::uint32_t slots_free() const;

  /// Returns whether the node has declared kTransientFeature.
  [[nodiscard]] bool is_transient() const;

  /// Returns whether the node is ephemeral, offline and without leases, and is to be removed.
  [[nodiscard]] bool is_lost() const { return registration.ephemeral && offline && leases == 0; }

  [[nodiscard]] bool has_time(Duration needed) const { return !time_left || *time_left >= needed; }

  /// Returns a name for those who can vouch for the node: its owner or, because an invitation may
  /// be passed on to anybody, only the node itself. What a node says of its host and its end
  /// affects no other party, or it could keep honest nodes out of its quorums.
  [[nodiscard]] std::string party() const;

  /// Returns a name for its host that no other party can claim, or an empty string if it has none.
  [[nodiscard]] std::string host_of_party() const;

  /// Returns how many results a check has contradicted, whether or not the node was to blame. This
  /// decides how far its other results are trusted.
  [[nodiscard]] std::uint64_t contradicted() const { return disputed + doubted; }

  [[nodiscard]] std::uint64_t offences() const { return contradicted() + shared_offences; }

  /// Returns how many more confirmed results the node needs before its word counts again.
  [[nodiscard]] std::uint32_t probation_left() const;
  [[nodiscard]] bool is_on_probation() const { return probation_left() > 0; }

  /// Returns the node's weight in the draws for quorums, which is 1 for a newcomer. Nothing that
  /// the node declares enters it.
  [[nodiscard]] double share() const;

  /// Returns the node's peak memory use if it gets another lease of `memory_mb`. Leases that are
  /// waiting for a thread use no memory.
  [[nodiscard]] std::uint64_t memory_with(std::uint64_t memory_mb) const;

  /// Returns the measured bandwidth, or the registered bandwidth if there is no measurement.
  [[nodiscard]] double bandwidth_mbps() const;

  /// Returns the success rate minus 0.05 per dispute (at most 0.3 in total), clamped to [0, 1].
  /// Returns 0.5 for a node without a history.
  [[nodiscard]] double reputation() const;

  /// Returns 0.4 bandwidth + 0.3 latency + 0.2 compute + 0.1 reputation, scaled to [0, 100].
  [[nodiscard]] double health_score() const;
};

using NodePtr = std::shared_ptr<const Node>;

}  // namespace vcp::model
