// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <utility>

#include "engine/gate.hpp"

namespace vcp::server {

/// Runs `work` on the io_context after a delay that passes on a simulated clock.
using SimulatedTimer = std::function<void(std::chrono::milliseconds, std::function<void()> work)>;

/// Repeats failed work of the server with exponential backoff, unless the store has failed.
/// Thread-safe.
struct RetryTimer {
  static constexpr unsigned kMaxDoublings = 6;

  boost::asio::io_context& io;
  const DurableGate& gate;
  std::chrono::milliseconds first_delay;
  SimulatedTimer simulated = {};  ///< If set, it replaces the timers of `io`.

  /// Runs `work` on the io_context. `failures` is the number of consecutive failures, at least 1.
  void after(unsigned failures, std::function<void()> work) const {
    const auto delay = first_delay * (1U << std::min(failures - 1, kMaxDoublings));
    if (simulated) {
      return simulated(delay, [this, work = std::move(work)] {
        if (!gate.failure()) work();
      });
    }
    const auto timer = std::make_shared<boost::asio::steady_timer>(io, delay);
    timer->async_wait(
        [this, timer, work = std::move(work)](const boost::system::error_code& cancelled) {
          if (!cancelled && !gate.failure()) work();
        });
  }
};

}  // namespace vcp::server
