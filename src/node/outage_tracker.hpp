// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "vcp/base/result.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/base/time.hpp"

namespace vcp::node {

/// Returns true if the error means that the coordinator does not know the node.
[[nodiscard]] inline bool is_unknown_node(const Error& error) {
  return error.code == Code::unauthenticated || error.code == Code::not_found;
}

/// Tracks whether the node is cut off from its coordinator, since when, and why. Logs one line when
/// an outage begins, one for each new reason, and one when it ends. Thread-safe.
class OutageTracker {
 public:
  /// The clock must outlive the object.
  explicit OutageTracker(const Clock& clock) : clock_(clock) {}

  void failed(std::string_view what, const Error& why);
  void succeeded();

  /// Returns "has been cut off since TIME: REASON", or nothing if the coordinator is reachable.
  [[nodiscard]] std::optional<std::string> outage() const;

 private:
  struct Outage {
    Time since = {};
    std::chrono::steady_clock::time_point steady_since = {};
    std::string reason = {};            ///< the most recent reason
    std::set<std::string> logged = {};  ///< reasons that were already logged
  };

  const Clock& clock_;
  mutable Mutex mutex_;
  std::optional<Outage> outage_ VCP_GUARDED_BY(mutex_);
};

/// Returns the error's message as a single line of limited length, since parts of it come from the
/// network.
[[nodiscard]] std::string reason_of(const Error& error);

}  // namespace vcp::node
