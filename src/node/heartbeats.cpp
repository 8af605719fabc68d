// SPDX-License-Identifier: Apache-2.0
#include "heartbeats.hpp"

#include <algorithm>
#include <cstdint>

#include "release.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/version.hpp"

namespace vcp::node {

namespace {

constexpr std::chrono::milliseconds kShortestHeartbeat{200};

}  // namespace

Async<Result<HeartbeatReply>> Heartbeats::send(Heartbeat beat) {
  beat.telemetry.avg_latency_ms = latency_ms();
  const auto begin = std::chrono::steady_clock::now();
  const std::uint64_t failovers = link_.failovers();
  auto reply = co_await link_.heartbeat(beat);
  const std::chrono::duration<double, std::milli> took = std::chrono::steady_clock::now() - begin;
  // Don't count a failover as latency, which could put the node into safe mode.
  const bool is_typical = failovers == link_.failovers();
  if (reply) remember(*reply, is_typical ? std::optional(took.count()) : std::nullopt);
  co_return reply;
}

void Heartbeats::remember(const HeartbeatReply& reply, std::optional<double> latency_ms) {
  const MutexLock lock(mutex_);
  if (latency_ms) latency_ms_ = 0.7 * latency_ms_.value_or(*latency_ms) + 0.3 * *latency_ms;
  node_status_ = reply.node_status;
  asked_interval_ = reply.interval;
  const bool is_newer = parse_release(reply.version) > parse_release(kVersion);
  if (is_newer && reply.version != newer_version_) {
    spdlog::warn(
        "the coordinator offers the newer version {}; this is {}, and it does not update itself",
        reply.version, kVersion);
  }
  newer_version_ = is_newer ? reply.version : "";
}

std::chrono::milliseconds Heartbeats::wait() const {
  const MutexLock lock(mutex_);
  auto wait = longest_wait_;
  if (asked_interval_.count() > 0) wait = std::min(wait, asked_interval_);
  if (lease_time_) wait = std::min(wait, *lease_time_ / 3);
  return std::max(wait, kShortestHeartbeat);
}

bool Heartbeats::set_lease_time(std::chrono::milliseconds time) {
  const auto before = wait();
  {
    const MutexLock lock(mutex_);
    lease_time_ = time;
  }
  return wait() < before;
}

std::optional<double> Heartbeats::latency_ms() const {
  const MutexLock lock(mutex_);
  return latency_ms_;
}

std::string Heartbeats::block_reason() const {
  const MutexLock lock(mutex_);
  if (is_drained(node_status_)) return "an administrator has drained it";
  return node_status_ == "safe_mode" ? "the coordinator has put it in safe mode" : "";
}

std::string Heartbeats::newer_version() const {
  const MutexLock lock(mutex_);
  return newer_version_;
}

}  // namespace vcp::node
