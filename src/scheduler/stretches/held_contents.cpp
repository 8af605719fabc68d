// SPDX-License-Identifier: Apache-2.0
#include "held_contents.hpp"

#include <algorithm>
#include <iterator>

namespace vcp::scheduler {

HeldContents::References HeldContents::references_of(const Task& task) {
  References references;
  const auto add = [&references](const std::vector<const Payload*>& payloads) {
    for (const Payload* const each : payloads) references.emplace_back(*each->content, each->size);
  };
  add(kept_states(task));
  for (const NodeResult& node_result : task.node_results) add(node_result.result->payloads());
  std::ranges::sort(references);
  return references;
}

void HeldContents::restore(const Task& task) {
  if (task.stretches) held_.emplace(task.id, references_of(task));
}

void HeldContents::publish(Changes& changes) {
  for (const TaskEntry* const entry : tasks_.changed()) {
    if (entry->record->stretches) compare(*entry->record, changes);
  }
}

void HeldContents::compare(const Task& task, Changes& changes) {
  // The caller counts the results that a task takes over from another.
  const References now = task.reused ? References() : references_of(task);
  const References before = std::exchange(held_[task.id], now);
  if (now.empty() || is_final(task.status)) held_.erase(task.id);
  const auto without = [](const References& all, const References& some) {
    References rest;
    std::ranges::set_difference(all, some, std::back_inserter(rest));
    return rest;
  };
  for (const auto& [digest, size] : without(now, before)) {
    changes.added_contents.push_back({.owner = task.spec->owner, .digest = digest, .size = size});
  }
  for (const auto& [digest, size] : without(before, now)) tasks_.drop_content(task, digest);
}

}  // namespace vcp::scheduler
