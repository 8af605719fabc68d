// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "vcp/model/protocol/node.hpp"
#include "vcp/scheduler/scheduler.hpp"

namespace vcp::server {

/// A task's input as it appears in a lease.
struct LeasedInput {
  std::string bytes;
  bool as_blob = false;  ///< the node must download the input as a blob
};

/// Builds the lease message that is sent to the node.
[[nodiscard]] protocol::Lease to_lease(const model::Task& task, const model::Lease& given,
                                       Duration expires_in, LeasedInput input);
[[nodiscard]] protocol::Lease to_lease(const scheduler::Offer& offer, Time now, LeasedInput input);

/// Limits the lease of a task with checkpoints to one stretch.
void set_stretch(protocol::Lease& lease, const model::StretchToRun& stretch);

/// Converts a status reported by a node to an outcome. A run that the node aborted counts as handed
/// back, because only the coordinator cancels tasks.
[[nodiscard]] RunStatus outcome_of(RunStatus status);

/// Like the overload above, but returns `ok` if a segment's exit code requests another segment.
[[nodiscard]] RunStatus outcome_of(const model::TaskSpec& spec, const protocol::Report& report);

}  // namespace vcp::server
