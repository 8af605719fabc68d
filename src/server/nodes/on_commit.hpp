// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <unordered_map>
#include <vector>

#include "engine/command_queue.hpp"
#include "engine/consumer.hpp"

namespace vcp::server {

/// Holds the nodes' open requests for leases, and responds once the leases are durable.
class LeasePolls final : public Consumer {
 public:
  using Resume = std::move_only_function<void(Result<std::vector<scheduler::Offer>>)>;

  /// Opens a poll for up to `max` leases. Call this only from a step.
  void open(CommitCycle& cycle, const NodeId& node, std::uint32_t max, Duration wait,
            Resume resume);

  void on_commit(scheduler::Changes& changes, CommitCycle& cycle) override;
  void close(CommitCycle& cycle) override { cycle.transaction.scheduler.close_polls(); }
  void on_failure(const Error& failure) override;

 private:
  std::uint64_t last_id_ = 0;
  std::unordered_map<scheduler::PollId, Resume> polls_;
};

/// Removes the nodes that have been silent for too long.
class SilentNodes final : public Consumer {
 public:
  explicit SilentNodes(CommandQueue& queue) : queue_(queue) {}

  void sweep(Transaction& transaction) override;

 private:
  CommandQueue& queue_;
};

}  // namespace vcp::server
