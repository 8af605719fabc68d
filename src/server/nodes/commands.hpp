// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "engine/command.hpp"
#include "state/content/contents.hpp"
#include "vcp/model/protocol/invitation.hpp"
#include "vcp/scheduler/scheduler.hpp"

namespace vcp::server {

/// Registers a node, or registers it again, which requeues the tasks that it had leased. Removes an
/// ephemeral node that is leaving.
struct RegisterNode {
  enum class Kind : std::uint8_t {
    joining,    ///< a new node, which gets a token; fails if its join token is at its node limit
    returning,  ///< a known node that authenticated with its own token, and keeps it
    local,      ///< the server's own node, new or known; no token may act for it
  };

  model::Registration node;
  Kind kind = Kind::joining;
  bool leaving = false;  ///< the node is shutting down
  Digest secret = {};    ///< the SHA-256 of a joining node's token

  [[nodiscard]] Result<model::NodePtr> run(Transaction& transaction);

  /// Gives a joining node a new token; otherwise a node that missed the first response would be
  /// locked out. Returns false if a different node has taken over the id since.
  [[nodiscard]] bool replay(Transaction& transaction, const OriginalResponse& original) const;
};
static_assert(HandlesReplay<RegisterNode>);

/// Removes a node and revokes its token.
struct RemoveNode {
  NodeId node;

  [[nodiscard]] Result<> run(Transaction& transaction) const;
};

/// Lets a node leave of its own accord: revokes its token, and removes it unless it could gain
/// something by being forgotten. In that case it stays offline until an administrator removes it.
struct LeaveMesh {
  NodeId node;

  [[nodiscard]] Result<protocol::Departure> run(Transaction& transaction) const;
};

/// Stops or resumes giving a node new work.
struct DrainNode {
  NodeId node;
  bool draining = true;

  [[nodiscard]] Result<model::NodePtr> run(Transaction& transaction) const;
};

/// Records that a node is alive, and renews its leases.
struct Heartbeat {
  NodeId node;
  model::Telemetry telemetry;
  std::vector<scheduler::LeaseRef> leases;

  [[nodiscard]] Result<scheduler::HeartbeatReply> run(Transaction& transaction) const;
};

/// Revokes leases that will never be delivered, so that other nodes get the tasks immediately.
struct TakeBackLeases {
  std::vector<scheduler::Offer> offers;

  [[nodiscard]] Result<> run(Transaction& transaction) const;
};

/// Applies a node's report on how a lease ended, and yields the task.
struct ReportResult {
  scheduler::Report report;
  std::vector<Contents::Pin> pins = {};  ///< keep the report's content until it is recorded

  [[nodiscard]] Result<model::TaskPtr> run(Transaction& transaction) const;
};

/// Applies several reports in one commit, and yields an outcome for each. The outcome of a report
/// that could not be prepared is its error.
struct ReportResults {
  std::span<const Result<ReportResult>> reports;

  [[nodiscard]] Result<std::vector<Result<model::TaskPtr>>> run(Transaction& transaction) const;
};

/// Yields whether one of the node's leases needs the content. Changes nothing.
struct NeedsContent {
  NodeId node;
  Digest content;

  [[nodiscard]] Result<bool> run(Transaction& transaction) const;
};

}  // namespace vcp::server
