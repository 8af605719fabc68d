// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "prefetch.hpp"
#include "vcp/base/async.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/node/link.hpp"
#include "wakeup.hpp"

namespace vcp::node {

/// Requests leases whenever the node has room for them. Thread-safe.
class Poller {
 public:
  struct Hooks {
    std::function<Load()> load;
    std::function<std::uint32_t()> wanted;  ///< how many leases to request now
    std::function<void(std::vector<Lease>)> on_leases;
    std::function<void()> on_unknown_node;  ///< the coordinator no longer knows the node
    std::function<void()> on_failing;       ///< requests keep failing
    std::function<void()> on_recovered;     ///< a request has succeeded after a failure
  };

  /// Each request waits up to `wait`. Arguments passed by reference must outlive this object.
  Poller(Executor executor, Link& link, Random& random, std::chrono::seconds wait, Hooks hooks);

  /// Runs until `over` returns true. The caller must call notify() once it does.
  [[nodiscard]] Async<void> run(std::function<bool()> over);

  /// Signals that there may be room for leases.
  void notify() { room_.notify(); }

  /// Returns why requests keep failing, or an empty string.
  [[nodiscard]] std::string failure() const;

 private:
  void failed(const Error& error, int in_a_row);
  void set_failure(std::string reason);

  const Executor executor_;
  Link& link_;
  Random& random_;
  const std::chrono::seconds wait_;
  const Hooks hooks_;
  Wakeup room_;

  mutable Mutex mutex_;
  std::string failure_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::node
