// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>

#include "engine/consumer.hpp"

namespace vcp::server {

/// Stores the checkpoints that tasks have verified, and charges them to their owners.
class CheckpointRecorder final : public Consumer {
 public:
  void on_commit(scheduler::Changes& changes, CommitCycle& cycle) override;

  /// Returns how many checkpoints were verified since startup. Thread-safe.
  [[nodiscard]] std::uint64_t verified() const { return verified_; }

 private:
  std::atomic<std::uint64_t> verified_ = 0;
};

}  // namespace vcp::server
