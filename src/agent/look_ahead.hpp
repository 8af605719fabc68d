// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

namespace vcp::agent {

/// What a node has to do at a moment.
struct Load {
  using Seconds = std::chrono::duration<double>;

  std::uint32_t slots = 1;               ///< leases it may hold
  std::uint32_t threads = 1;             ///< tasks it may run at once
  std::uint32_t sent = 0;                ///< leases whose results are on their way
  std::uint32_t held = 0;                ///< all others that it holds
  std::uint32_t waiting = 0;             ///< of these, not started yet
  std::uint32_t finished = 0;            ///< of these, with a result to hand in
  std::vector<Seconds> running = {};     ///< for how long each running task has run
  std::optional<Seconds> per_task = {};  ///< what a task took of late; nothing before the first
  Seconds round_trip{0};                 ///< to the coordinator and back
};

/// How many leases to ask for now: one for each thread that has nothing to do, and beyond these as
/// many as the threads will come to within three round trips, judged by what the last tasks took
/// and by how long the running ones have been at it. So short tasks fill the slots of a node that
/// is far away, and long ones leave the queue to other nodes. While every thread is busy it asks
/// only for a fair part of that at once, because a request for each lease costs more than a short
/// task does.
[[nodiscard]] std::uint32_t leases_to_ask_for(const Load& load);

/// Whether results are worth a request while others are on their way. Only many are: a few can go
/// together once those have been answered.
[[nodiscard]] bool is_worth_second_request(const Load& load);

/// How long to wait before results are handed in, because more are about to be there and would else
/// wait for the answer; 0 if they should go now.
[[nodiscard]] std::chrono::milliseconds time_to_gather(const Load& load);

/// How long to wait before `wanted` leases are asked for, so that results that were sent arrive
/// first and free their slots: a request takes what is free when it comes, and the rest would wait
/// for the next.
[[nodiscard]] std::chrono::milliseconds head_start_of_results(const Load& load,
                                                              std::uint32_t wanted);

}  // namespace vcp::agent
