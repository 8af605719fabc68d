// SPDX-License-Identifier: Apache-2.0
#include "kept_states.hpp"

#include <algorithm>
#include <utility>

namespace vcp::node {

Result<> KeptStates::resize(const Room& room, std::uint64_t bytes) {
  const MutexLock lock(mutex_);
  while (true) {
    Result<> resized = cache_.resize(*room, bytes);
    if (resized || resized.error().code != Code::no_space || kept_.empty()) return resized;
    kept_.pop_front();
  }
}

ByteSource KeptStates::keep(const std::string& task_id, const Checkpoint& at, ByteSource file,
                            Room room) {
  ByteSource counted{
      .size = file.size,
      .read = [read = std::move(file.read), room = std::move(room)](
                  std::uint64_t offset, std::span<char> out) { return read(offset, out); }};
  const MutexLock lock(mutex_);
  kept_.push_back({.task_id = task_id, .at = at, .file = counted, .since = Clock::now()});
  if (kept_.size() > max_count_) kept_.pop_front();
  return counted;
}

std::optional<ByteSource> KeptStates::find(const Checkpoint& at) const {
  const MutexLock lock(mutex_);
  const auto found = std::ranges::find(kept_, at, &Kept::at);
  return found == kept_.end() ? std::nullopt : std::optional(found->file);
}

void KeptStates::drop_up_to(const std::string& task_id, const Checkpoint& at) {
  const MutexLock lock(mutex_);
  std::erase_if(kept_, [&](const Kept& kept) {
    return kept.at == at || (kept.task_id == task_id && kept.at.gas <= at.gas);
  });
}

void KeptStates::drop_kept_before(Clock::time_point time) {
  const MutexLock lock(mutex_);
  while (!kept_.empty() && kept_.front().since < time) kept_.pop_front();
}

}  // namespace vcp::node
