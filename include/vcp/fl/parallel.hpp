// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>

#include "vcp/base/system/threads.hpp"

namespace vcp::fl {

/// Runs `body(0)` … `body(count - 1)` once each, in any order and on any threads, and returns when
/// all have finished. `body` must not throw. Supplied by the caller, which owns the threads.
using ParallelFor =
    std::function<void(std::size_t count, const std::function<void(std::size_t)>& body)>;

/// Returns a ParallelFor that uses the calling thread and starts `threads - 1` more for each call.
[[nodiscard]] inline ParallelFor on_threads(std::size_t threads) {
  return [threads](std::size_t count, const std::function<void(std::size_t)>& body) {
    in_parallel(std::max(static_cast<unsigned>(threads), 1U), count,
                [&body](unsigned, std::size_t number) { body(number); });
  };
}

/// Returns a ParallelFor that runs everything on the calling thread.
[[nodiscard]] inline ParallelFor serial() { return on_threads(1); }

}  // namespace vcp::fl
