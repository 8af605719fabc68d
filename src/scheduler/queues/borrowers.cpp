// SPDX-License-Identifier: Apache-2.0
#include "borrowers.hpp"

#include <algorithm>
#include <utility>

namespace vcp::scheduler {

void Borrowers::add(const TaskId& task, const QueueKey& queue) {
  if (borrowers_.contains(task)) return;
  const auto window = windows_.try_emplace(queue).first;
  window->second.waiting.insert(task);
  ++window->second.tasks;
  borrowers_.emplace(task, Borrower{.window = window});
  note_change(window);
}

void Borrowers::note_change(Windows::iterator window) {
  if (!std::exchange(window->second.has_changed, true)) changed_.push_back(window);
}

std::vector<TaskId> Borrowers::admit() {
  std::vector<TaskId> admitted;
  for (const Windows::iterator each : std::exchange(changed_, {})) {
    Window& window = each->second;
    window.has_changed = false;
    while (!window.waiting.empty() && window.bytes < kMaxBytesPerQueue) {
      const TaskId task = window.waiting.front();
      window.waiting.erase(task);
      window.bytes += window.estimate_bytes;
      borrowers_.at(task).bytes = window.estimate_bytes;
      admitted.push_back(task);
    }
    if (window.tasks == 0) windows_.erase(each);
  }
  std::ranges::sort(admitted);
  return admitted;
}

void Borrowers::set_bytes(const TaskId& task, std::uint64_t bytes) {
  const auto found = borrowers_.find(task);
  if (found == borrowers_.end()) return;
  Window& window = found->second.window->second;
  window.bytes = window.bytes - found->second.bytes + bytes;
  window.estimate_bytes = std::max(bytes, kMinEstimateBytes);
  found->second.bytes = bytes;
  note_change(found->second.window);
}

void Borrowers::remove(const TaskId& task) {
  if (borrowers_.empty()) return;
  const auto removed = borrowers_.extract(task);
  if (removed.empty()) return;
  Window& window = removed.mapped().window->second;
  window.waiting.erase(task);
  window.bytes -= removed.mapped().bytes;
  --window.tasks;
  note_change(removed.mapped().window);
}

}  // namespace vcp::scheduler
