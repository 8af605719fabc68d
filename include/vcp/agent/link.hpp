// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/agent/lease.hpp"
#include "vcp/base/async.hpp"
#include "vcp/base/result.hpp"

namespace vcp::agent {

/// Takes the next part of a download; an error ends it.
using ByteSink = std::function<Result<>(std::string_view)>;

/// A node's way to its coordinator: over HTTP (HttpLink), or inside vcpd.
///
/// Nothing here is retried; the agent does that. Errors it tells apart: `unauthenticated` and
/// `not_found` from heartbeat(), lease() and report() mean that the coordinator does not know the
/// node (any more), and the agent registers again; everything else is tried again later. Several
/// calls may be under way at once, though only one of each kind but download() and report() of a
/// result with files.
class Link {
 public:
  virtual ~Link() = default;

  /// Makes the node known, and returns its name. What it held before is placed again, and old
  /// epochs are stale. With `leaving`, the node is offline afterwards.
  [[nodiscard]] virtual Async<Result<std::string>> register_node(
      const Registration& registration) = 0;

  [[nodiscard]] virtual Async<Result<HeartbeatReply>> heartbeat(const Heartbeat& beat) = 0;

  /// At most `max` leases; waits up to `wait` for the first.
  [[nodiscard]] virtual Async<Result<std::vector<Lease>>> lease(std::uint32_t max,
                                                                std::chrono::seconds wait) = 0;

  /// Hands in results; as many settlements, in the same order. One that has files goes by itself.
  [[nodiscard]] virtual Async<Result<std::vector<Settlement>>> report(
      std::span<const Report> reports) = 0;

  /// Sends parts of logs, and returns the node's leases whose logs somebody follows. If there are
  /// none, waits up to `wait` for the first.
  [[nodiscard]] virtual Async<Result<std::vector<FollowedLog>>> share_logs(
      std::vector<LogPart> parts, std::chrono::seconds wait) = 0;

  /// Gives content that a lease refers to to `sink`, part by part. It is not checked against `id`
  /// here.
  [[nodiscard]] virtual Async<Result<>> download(const Digest& id, const ByteSink& sink) = 0;

  /// How long the coordinator asks to be left alone, after it could not serve one of these calls. A
  /// wish, and for whoever tries again: heartbeats keep leases alive and go on.
  [[nodiscard]] virtual std::chrono::milliseconds asked_pause() const {
    return std::chrono::milliseconds::zero();
  }

  /// The agent stops: lease(), share_logs() and download() calls that are under way return soon,
  /// with nothing or an error. Called several times then, and never before. Any thread.
  virtual void interrupt() = 0;

  /// Results with files that are still being sent return soon, with an error. Any thread.
  virtual void give_up_files() {}

  /// The agent stops: registrations, heartbeats and reports that are under way after `time` return
  /// with an error. Replaces an earlier such limit. Any thread.
  virtual void give_up_after(std::chrono::milliseconds /*time*/) {}

  /// How often the link has turned to another coordinator.
  [[nodiscard]] virtual std::uint64_t failovers() const { return 0; }
};

}  // namespace vcp::agent
