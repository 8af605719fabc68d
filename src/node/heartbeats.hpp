// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "vcp/base/async.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/node/link.hpp"

namespace vcp::node {

/// Sends heartbeats, decides how often they are due, and remembers what the coordinator has
/// replied. Thread-safe.
class Heartbeats {
 public:
  /// `link` must outlive this object.
  Heartbeats(Link& link, std::chrono::milliseconds longest_wait)
      : link_(link), longest_wait_(longest_wait) {}

  /// Sends a heartbeat, to which it adds the latency of the earlier ones.
  [[nodiscard]] Async<Result<HeartbeatReply>> send(Heartbeat beat);

  /// Returns the time until the next heartbeat. It is at most a third of the lease duration, so
  /// that leases survive two lost heartbeats.
  [[nodiscard]] std::chrono::milliseconds wait() const;

  /// Notes how long leases last. Returns true if heartbeats are now due more often.
  bool set_lease_time(std::chrono::milliseconds time);

  [[nodiscard]] std::optional<double> latency_ms() const;

  /// Returns why the coordinator withholds work from the node, or an empty string.
  [[nodiscard]] std::string block_reason() const;

  /// Returns the coordinator's release if this program's is older, or an empty string.
  [[nodiscard]] std::string newer_version() const;

 private:
  void remember(const HeartbeatReply& reply, std::optional<double> latency_ms);

  Link& link_;
  const std::chrono::milliseconds longest_wait_;

  mutable Mutex mutex_;
  std::optional<double> latency_ms_ VCP_GUARDED_BY(mutex_);
  std::optional<std::chrono::milliseconds> lease_time_ VCP_GUARDED_BY(mutex_);
  std::chrono::milliseconds asked_interval_ VCP_GUARDED_BY(mutex_){
      0};  // the coordinator's wish; 0 if it has none
  std::string node_status_ VCP_GUARDED_BY(mutex_);
  std::string newer_version_ VCP_GUARDED_BY(mutex_);
};

/// Returns whether an administrator has drained a node with this status.
[[nodiscard]] inline bool is_drained(std::string_view node_status) {
  return node_status == "draining";
}

}  // namespace vcp::node
