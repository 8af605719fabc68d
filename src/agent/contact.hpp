// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"

namespace vcp::agent {

/// Whether the coordinator does not know the node, or no longer does.
[[nodiscard]] inline bool is_unknown_node(const Error& error) {
  return error.code == Code::unauthenticated || error.code == Code::not_found;
}

/// Whether the node is cut off from its coordinator, since when, and why. The log gets a line when
/// that begins, one for each new reason, and one when it is over. Any thread.
class Contact {
 public:
  /// The clock must outlive the object.
  explicit Contact(const Clock& clock) : clock_(clock) {}

  void failed(std::string_view what, const Error& why);
  void made();

  /// Returns "has been cut off since TIME: REASON", or nothing while the coordinator answers.
  [[nodiscard]] std::optional<std::string> outage() const;

 private:
  struct Outage {
    Time since = {};
    std::chrono::steady_clock::time_point steady_since = {};
    std::string reason = {};            ///< the latest
    std::set<std::string> logged = {};  ///< reasons
  };

  const Clock& clock_;
  mutable std::mutex mutex_;
  std::optional<Outage> outage_;
};

/// The error's message as one line of limited length. Parts of it come from the network.
[[nodiscard]] std::string reason_of(const Error& error);

}  // namespace vcp::agent
