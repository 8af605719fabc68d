// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "api/responses.hpp"
#include "api/session.hpp"

/// Decides whether a task that ran out of memory may run again with more.
///
/// Fewer nodes suit a larger task, and nodes state their memory themselves. So a node could claim
/// that a task needs more in order to steer it to its partners. That is why the failure must be
/// verified, and why a quorum that was drawn must still be drawn at the larger size.
namespace vcp::cli::exec {

struct MoreMemory {
  std::uint32_t memory_mb = 0;
  bool needs_draw = false;  ///< The nodes of the failed task's quorum were drawn.
};

/// Returns the next limit for a task that ran out of `memory_mb`. If there is none, the error's
/// message is a clause that says why.
[[nodiscard]] Result<MoreMemory> find_more_memory(Session& session, const TaskInfo& failed,
                                                  std::uint32_t memory_mb);

}  // namespace vcp::cli::exec
