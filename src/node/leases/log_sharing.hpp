// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>

#include "lease_table.hpp"
#include "vcp/base/async.hpp"
#include "vcp/base/random.hpp"
#include "vcp/node/link.hpp"
#include "wakeup.hpp"

namespace vcp::node {

/// Streams the standard error of running programs while clients are following it. Without
/// followers, this costs one long poll, and only while a running program has written something.
class LogSharing {
 public:
  /// Arguments passed by reference must outlive this object.
  LogSharing(Executor executor, Link& link, const LeaseTable& lease_table, Random& random)
      : executor_(executor),
        link_(link),
        lease_table_(lease_table),
        random_(random),
        begun_(executor) {}

  /// Runs until `over` returns true. The caller must call notify() once it does.
  [[nodiscard]] Async<void> run(std::function<bool()> over);

  /// Signals that a program has started writing its log. Thread-safe.
  void notify() { begun_.notify(); }

 private:
  Executor executor_;
  Link& link_;
  const LeaseTable& lease_table_;
  Random& random_;
  Wakeup begun_;
};

}  // namespace vcp::node
