// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "records/nodes.hpp"
#include "vcp/scheduler/model.hpp"

/// Carries the progress of a task with checkpoints over to its retry.
namespace vcp::scheduler {

/// Sets Stretches::resumable for a task that is about to end without success, unless it is set
/// already or there is no verified state. The task must still have its leases.
void note_resumable(Task& task, const Nodes& nodes);

/// Gives a new task the progress of an ended one, with all that its verification depends on.
void continue_run_of(Task& task, const Task& ended, Stretches progress);

}  // namespace vcp::scheduler
