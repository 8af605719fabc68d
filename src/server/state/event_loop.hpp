// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "vcp/base/async.hpp"

namespace vcp::server {

/// An io_context whose pending work can be destroyed before the objects that the work refers to.
class EventLoop : public asio::io_context {
 public:
  /// Destroys all pending handlers, and with them the coroutines that they would have resumed. No
  /// other thread may use the loop meanwhile, and it cannot run again.
  void discard_work() { shutdown(); }
};

}  // namespace vcp::server
