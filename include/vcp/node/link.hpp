// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/async.hpp"
#include "vcp/base/result.hpp"
#include "vcp/node/lease.hpp"

namespace vcp::node {

/// Receives the next chunk of a download. Returning an error aborts the download.
using ByteSink = std::function<Result<>(std::string_view)>;

/// Content that a lease refers to, or the rest of it.
struct WantedContent {
  Digest id;
  std::uint64_t offset = 0;
  bool may_use_bucket = true;
};

/// A node's connection to its coordinator: over HTTP (HttpLink), or in-process inside vcpd.
///
/// A link does not retry; the agent does. `unauthenticated` or `not_found` from heartbeat(),
/// lease() or report() means that the coordinator does not know the node, so the agent registers
/// again. All other errors are retried later. Calls to different methods may overlap. Only
/// download() and report() may also overlap with themselves.
class Link {
 public:
  virtual ~Link() = default;

  /// Registers the node and returns its name. Any leases that it held before are reassigned, and
  /// their epochs become stale. If `leaving` is set, the node is marked offline.
  [[nodiscard]] virtual Async<Result<std::string>> register_node(
      const Registration& registration) = 0;

  [[nodiscard]] virtual Async<Result<HeartbeatReply>> heartbeat(const Heartbeat& beat) = 0;

  /// Requests up to `max` leases, and waits up to `wait` for the first one.
  [[nodiscard]] virtual Async<Result<std::vector<Lease>>> lease(std::uint32_t max,
                                                                std::chrono::seconds wait) = 0;

  /// Submits results and returns one settlement for each, in the same order. A result with files
  /// or a state must be sent on its own.
  [[nodiscard]] virtual Async<Result<std::vector<Settlement>>> report(
      std::span<const Report> reports) = 0;

  /// Sends log chunks, and returns the node's leases whose logs a client is following. If there are
  /// none, waits up to `wait` for the first one.
  [[nodiscard]] virtual Async<Result<std::vector<FollowedLog>>> share_logs(
      std::vector<LogPart> parts, std::chrono::seconds wait) = 0;

  /// Streams content into `sink`, and returns how many bytes travelled, which is fewer if they were
  /// compressed. The caller must verify the hash. After an error it may ask for the rest.
  [[nodiscard]] virtual Async<Result<std::uint64_t>> download(WantedContent wanted,
                                                              const ByteSink& sink) = 0;

  /// Returns the retry delay that the coordinator requested when it last could not serve a call.
  /// The delay is advisory: heartbeats may ignore it, because they keep leases alive. A proxy's
  /// request does not count, because tasks would time out while the coordinator is long back.
  [[nodiscard]] virtual std::chrono::milliseconds retry_after() const {
    return std::chrono::milliseconds::zero();
  }

  /// Returns the delay before the next registration or request for leases. No task depends on
  /// those, so a proxy's request counts too. One that was due to an outage ends with the outage.
  [[nodiscard]] virtual std::chrono::milliseconds delay_for_new_work() const {
    return retry_after();
  }

  /// Makes pending lease(), share_logs() and download() calls return promptly, with an empty result
  /// or an error. Called only during shutdown, possibly several times. Thread-safe.
  virtual void interrupt() = 0;

  /// Makes pending reports with files fail promptly. Thread-safe.
  virtual void cancel_file_uploads() {}

  /// Sets a shutdown deadline: registrations, heartbeats and reports that are still pending after
  /// `time` fail. Replaces any earlier deadline. Thread-safe.
  virtual void cancel_calls_after(std::chrono::milliseconds /*time*/) {}

  /// Returns how many times the link has switched to another coordinator.
  [[nodiscard]] virtual std::uint64_t failovers() const { return 0; }
};

}  // namespace vcp::node
