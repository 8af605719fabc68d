// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <stop_token>

namespace vcp {

/// Calls `task(worker, number)` for each number below `count`, starting them in order on up to
/// `threads` threads, including the caller's. `worker` is the thread's index, below `threads`.
/// Returns when all tasks have finished. Tasks must not throw. If a thread cannot be started,
/// throws std::system_error once the other threads have finished.
void in_parallel(unsigned threads, std::size_t count,
                 const std::function<void(unsigned worker, std::size_t number)>& task);

/// Sleeps for `duration`, or until a stop is requested.
void sleep_for(std::chrono::nanoseconds duration, const std::stop_token& stop);

}  // namespace vcp
