// SPDX-License-Identifier: Apache-2.0
#include "lifecycle.hpp"

#include <array>

#include "vcp/base/check.hpp"

namespace vcp::scheduler {
namespace {

struct Step {
  TaskStatus from;
  TaskStatus to;
};

// The allowed status transitions of a task. A final status never changes.
constexpr std::array<Step, 13> kSteps{{
    {TaskStatus::pending, TaskStatus::running},      // leased
    {TaskStatus::pending, TaskStatus::completed},    // reused the result of an identical task
    {TaskStatus::pending, TaskStatus::failed},       // no node can run it
    {TaskStatus::pending, TaskStatus::cancelled},    //
    {TaskStatus::running, TaskStatus::pending},      // the lease ended; requeued
    {TaskStatus::running, TaskStatus::verifying},    // a result needs verification
    {TaskStatus::running, TaskStatus::completed},    // a result was accepted directly
    {TaskStatus::running, TaskStatus::failed},       // a permanent failure, or no retries left
    {TaskStatus::running, TaskStatus::cancelled},    //
    {TaskStatus::verifying, TaskStatus::pending},    // the result was rejected; requeued
    {TaskStatus::verifying, TaskStatus::completed},  //
    {TaskStatus::verifying, TaskStatus::failed},     //
    {TaskStatus::verifying, TaskStatus::cancelled},  //
}};

constexpr bool allowed(TaskStatus from, TaskStatus to) {
  for (const Step& each : kSteps) {
    if (each.from == from && each.to == to) return true;
  }
  return false;
}

}  // namespace

void move_to(Task& task, TaskStatus to, Time now) {
  VCP_CHECK(allowed(task.status, to));
  task.status = to;
  task.updated_at = now;
}

}  // namespace vcp::scheduler
