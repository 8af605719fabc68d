// SPDX-License-Identifier: Apache-2.0
#include "resumable_states.hpp"

#include <algorithm>

#include "records/record_members.hpp"

namespace vcp::server {

// --- Records

template <class Visitor>
void describe(Visitor& visit, Is<ResumableRecord> auto& r) {
  visit(r.task, r.owner, r.ended_at, r.progress);
}

std::vector<StoredFile> ResumableRecord::files() const {
  std::vector<StoredFile> all;
  const auto add = [&all](const std::optional<model::SavedState>& state) {
    if (state && state->file.content) all.push_back({*state->file.content, state->file.size});
  };
  add(progress.verified.state);
  if (progress.rollback_point) add(progress.rollback_point->state);
  return all;
}

std::string resumable_key(const TaskId& task) {
  return std::string(kResumableKeys).append(task.view());
}

std::string encode(const ResumableRecord& record) { return encode_record<kRecordVersion>(record); }

Result<ResumableRecord> decode_resumable(std::string_view bytes) {
  return decode_record<ResumableRecord>(bytes, "state of an ended task");
}

// --- ResumableStates

std::optional<ResumableState> ResumableStates::find(const TaskId& task) const {
  const MutexLock lock(mutex_);
  const auto found = by_task_.find(task);
  if (found == by_task_.end()) return std::nullopt;
  return found->second;
}

std::uint64_t ResumableStates::bytes() const {
  const MutexLock lock(mutex_);
  return bytes_;
}

std::vector<TaskId> ResumableStates::find_in_chains(const std::vector<std::string>& chains) const {
  std::set<std::pair<std::uint64_t, TaskId>, std::greater<>> by_gas;
  const MutexLock lock(mutex_);
  for (const std::string& chain : chains) {
    auto at = by_chain_.lower_bound({chain, TaskId()});
    for (; at != by_chain_.end() && at->first == chain; ++at) {
      by_gas.emplace(by_task_.at(at->second).gas, at->second);
    }
  }
  std::vector<TaskId> tasks;
  for (const auto& [gas, task] : by_gas) tasks.push_back(task);
  return tasks;
}

std::optional<TaskId> ResumableStates::find_expired(Time now) const {
  const MutexLock lock(mutex_);
  for (const auto& [owner, share] : by_owner_) {
    const auto& [expires_at, task] = *share.by_expiry.begin();
    if (expires_at <= now) return task;
  }
  return std::nullopt;
}

std::optional<TaskId> ResumableStates::find_most_expendable() const {
  const MutexLock lock(mutex_);
  const auto largest =
      std::ranges::max_element(by_owner_, {}, [](const auto& each) { return each.second.bytes; });
  if (largest == by_owner_.end()) return std::nullopt;
  return largest->second.by_expiry.begin()->second;
}

void ResumableStates::add(const TaskId& task, ResumableState state) {
  const MutexLock lock(mutex_);
  Share& share = by_owner_[state.owner];
  share.by_expiry.emplace(state.expires_at, task);
  share.bytes += state.bytes;
  bytes_ += state.bytes;
  for (const std::string& chain : state.chains) by_chain_.emplace(chain, task);
  by_task_.emplace(task, std::move(state));
}

std::optional<ResumableState> ResumableStates::take(const TaskId& task) {
  const MutexLock lock(mutex_);
  auto entry = by_task_.extract(task);
  if (!entry) return std::nullopt;
  ResumableState& state = entry.mapped();
  Share& share = by_owner_.at(state.owner);
  share.by_expiry.erase({state.expires_at, task});
  share.bytes -= state.bytes;
  bytes_ -= state.bytes;
  for (const std::string& chain : state.chains) by_chain_.erase({chain, task});
  if (share.by_expiry.empty()) by_owner_.erase(state.owner);
  return std::move(state);
}

}  // namespace vcp::server
