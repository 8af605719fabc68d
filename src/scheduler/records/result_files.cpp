// SPDX-License-Identifier: Apache-2.0
#include "result_files.hpp"

#include <algorithm>
#include <memory>
#include <unordered_map>
#include <utility>

namespace vcp::scheduler {

void ResultFiles::track(const TaskEntry& entry) {
  const Task& task = *entry.record;
  if (!replication_of(task).is_verified()) return;
  const auto has_content = [](const NodeResult& each) { return !each.result->payloads().empty(); };
  if (std::ranges::any_of(task.node_results, has_content)) tracked_.insert(task.id);
}

void ResultFiles::discard_rejected(TaskEntry& entry) {
  if (tracked_.empty() || !tracked_.contains(entry.record->id)) return;
  Task& task = tasks_.edit(entry);
  const auto discard = [&](Payload& payload) {
    if (payload.content) tasks_.drop_content(task, *payload.content);
    payload.content.reset();
  };
  for (NodeResult& rejected : task.node_results) {
    if (rejected.is_viable() || rejected.result->payloads().empty()) continue;
    TaskResult result = *rejected.result;
    discard(result.output);
    if (result.proof) discard(result.proof->document);
    if (result.written) {
      WrittenFiles written = *result.written;
      std::ranges::for_each(written.files.contents, discard);
      result.written = std::move(written);
    }
    rejected.result = std::make_shared<const TaskResult>(std::move(result));
  }
}

std::uint64_t ResultFiles::unjudged_bytes(const std::string& owner, const NodeId& except) const {
  std::unordered_map<NodeId, std::uint64_t> by_node;
  std::uint64_t most = 0;
  for (const TaskId& id : tracked_) {
    const TaskPtr task = tasks_.find(id);
    if (task->spec->owner != owner) continue;
    for (const NodeResult& each : task->node_results) {
      if (each.judgement != Judgement::open || each.lease.node == except) continue;
      for (const Payload* const payload : each.result->payloads()) {
        most = std::max(most, by_node[each.lease.node] += payload->size);
      }
    }
  }
  return most;
}

void ResultFiles::prune() {
  if (tracked_.empty()) return;
  for (const TaskEntry* const entry : tasks_.changed()) {
    if (is_final(entry->record->status)) tracked_.erase(entry->record->id);
  }
}

}  // namespace vcp::scheduler
