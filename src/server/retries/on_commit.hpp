// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/consumer.hpp"

namespace vcp::server {

/// Gives a successful repair the place of its row, and keeps the cache of doubts true.
class RepairRecorder final : public Consumer {
 public:
  void on_commit(scheduler::Changes& changes, CommitCycle& cycle) override;
};

}  // namespace vcp::server
