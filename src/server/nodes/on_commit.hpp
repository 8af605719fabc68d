// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <stop_token>
#include <unordered_map>
#include <vector>

#include "engine/command_queue.hpp"
#include "engine/consumer.hpp"

namespace vcp::server {

/// Holds the nodes' open requests for leases, and responds once the leases are durable.
class LeasePolls final : public Consumer {
 public:
  explicit LeasePolls(CommandQueue& queue) : queue_(queue) {}

  /// Returns up to `max` leases for the node as soon as any are available, or none after `wait` or
  /// once `abandoned` is stopped. Thread-safe.
  [[nodiscard]] Async<Result<std::vector<scheduler::Offer>>> lease(
      NodeId node, std::uint32_t max, Duration wait, const std::stop_token& abandoned);

  /// Ends the node's polls. Thread-safe.
  void end_polls_of(NodeId node);

  void on_commit(scheduler::Changes& changes, CommitCycle& cycle) override;
  void close(CommitCycle& cycle) override { cycle.transaction.scheduler.close_polls(); }
  void on_failure(const Error& failure) override;
  void discard_waits() override { polls_.clear(); }

 private:
  using Resume = std::move_only_function<void(Result<std::vector<scheduler::Offer>>)>;
  struct Poll {
    Resume resume;
    CommandQueue::OnStop on_abandoned;
  };

  CommandQueue& queue_;
  std::uint64_t last_id_ = 0;
  std::unordered_map<scheduler::PollId, Poll> polls_;
};

/// Removes the nodes that have been silent for too long, and the ephemeral ones that are lost.
class SilentNodes final : public Consumer {
 public:
  explicit SilentNodes(CommandQueue& queue) : queue_(queue) {}

  Result<> load(RecoveredState& stored) override;
  void on_commit(scheduler::Changes& changes, CommitCycle& cycle) override;
  void sweep(Transaction& transaction) override;

 private:
  CommandQueue& queue_;
  std::vector<NodeId> lost_;
};

}  // namespace vcp::server
