// SPDX-License-Identifier: Apache-2.0
#include "claims.hpp"

#include <algorithm>
#include <string>
#include <unordered_set>

#include "state/tasks/reuse.hpp"

namespace vcp::server {

Result<> check_claim(const model::Task& task, const protocol::Report& report) {
  const bool is_paused = report.status == RunStatus::paused;
  if (!task.stretches) {
    if (is_paused) return fail_field("/status", "only a task with checkpoints can be paused");
    if (!report.checkpoints.empty()) return fail_field("/checkpoints", "the task has none");
  }
  if (report.state_size.has_value() != is_paused) {
    return fail_field("/state_size", "must be given with the status paused, and only then");
  }
  if (is_paused && report.checkpoints.empty()) {
    return fail_field("/checkpoints", "must end with the one at which the program is paused");
  }
  if (is_paused && !report.files.empty()) {
    return fail_field("/files", "are part of the state while the program is paused");
  }
  return {};
}

Result<> check_room_for_stretch(const Views& views, const model::Task& task, std::uint64_t size,
                                std::uint64_t unjudged) {
  std::unordered_set<Digest> seen;
  std::uint64_t own = 0;
  for (const auto& payloads : {kept_states(task), payloads_of(task)}) {
    for (const model::Payload* payload : payloads) {
      if (seen.insert(*payload->content).second) own += payload->size;
    }
  }
  const std::uint64_t stored = views.usage.of(task.spec->owner);
  const std::uint64_t others = stored - std::min(stored, own + unjudged);
  const std::uint64_t quota = views.policy(task.spec->owner).max_stored_bytes;
  if (others <= quota && quota - others >= size) return {};
  return fail(Code::no_space, "the storage quota of " + std::to_string(quota) +
                                  " bytes has no room for " + std::to_string(size) +
                                  " bytes of the program's state; the task goes on from its last "
                                  "verified state once there is room");
}

}  // namespace vcp::server
