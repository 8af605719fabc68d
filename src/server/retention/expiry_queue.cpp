// SPDX-License-Identifier: Apache-2.0
#include "expiry_queue.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <unordered_set>
#include <utility>

#include "records/records.hpp"
#include "retries/attempts.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {
namespace {

constexpr std::size_t kMaxExaminedPerScan = 10'000;
constexpr std::size_t kTasksReadAhead = 1'000;

std::optional<model::Task> decode_retained(std::string_view bytes) {
  Result<model::Task> task = decode_task(bytes);
  if (task) return std::move(*task);
  spdlog::warn("keeping an ended task that cannot be read: {}", task.error().message);
  return std::nullopt;
}

/// Removes the first of `ids`, and returns its task unless that is deleted or unreadable.
Result<std::optional<model::Task>> pop_retained(const store::Backend& backend,
                                                std::deque<TaskId>& ids) {
  const TaskId id = ids.front();
  ids.pop_front();
  VCP_TRY_ASSIGN(const auto bytes, backend.get(store::Table::finished, id.view()));
  if (!bytes) return std::nullopt;
  return decode_retained(*bytes);
}

}  // namespace

Time made_at(std::string_view id) {
  return Time(Duration(static_cast<std::int64_t>(read_u64(id) >> 16)));
}

/// The state of one scan.
struct ExpiryQueue::Progress {
  const Request& request;
  Expired expired = {};
  std::unordered_set<TaskId> yielded = {};
  std::uint64_t in_sets = 0;  ///< the number of tasks in `expired.sets`
  std::size_t examined = 0;
  bool has_read_all = false;

  [[nodiscard]] bool wants(Time ended_at, bool is_spared = false) const {
    const std::uint64_t found =
        expired.tasks.size() + in_sets + expired.uncounted + (is_spared ? request.transient : 0);
    return found < request.surplus || ended_at <= request.ended_before;
  }

  [[nodiscard]] bool is_at_limit() const {
    return examined >= kMaxExaminedPerScan ||
           expired.tasks.size() + expired.sets.size() >= kMaxExpiredPerScan;
  }
};

Result<ExpiryQueue::Expired> ExpiryQueue::scan(const Request& request) {
  accept(request);
  Progress progress{.request = request};
  if (request.surplus > 0) {
    if (!repaired_) {
      VCP_TRY_ASSIGN(repaired_, count_tasks_with_repairs(backend_));
    }
    progress.expired.uncounted = *repaired_;
  }
  do {
    VCP_TRY_ASSIGN(const bool advanced, advance(progress));
    progress.expired.more = advanced;
  } while (progress.expired.more && !progress.is_at_limit());
  progress.expired.reached = reached_;
  return std::move(progress.expired);
}

void ExpiryQueue::accept(const Request& request) {
  for (const Entry& entry : request.returned) {
    if (entry.is_set && !sets_.find({entry.id})) {
      doom_members({entry.id});
    } else {
      heap_.push(entry);
    }
  }
  unread_.insert(unread_.end(), request.ended_late.begin(), request.ended_late.end());
  if (request.restart || request.has_changed_repairs) repaired_.reset();
  if (!request.restart) return;
  reached_ = {};
  heap_ = {};
  members_.clear();
  unread_.clear();
}

/// Does the most urgent piece of work. Returns false if there is none.
Result<bool> ExpiryQueue::advance(Progress& progress) {
  ++progress.examined;
  if (!doomed_.empty()) {
    VCP_TRY_ASSIGN(const auto task, pop_retained(backend_, doomed_));
    // A task that ended during a scan can have been both read and reported as late.
    if (task && progress.yielded.insert(task->id).second)
      progress.expired.tasks.emplace_back(*task);
    return true;
  }
  if (!unread_.empty()) {
    VCP_TRY_ASSIGN(const auto task, pop_retained(backend_, unread_));
    if (task) add(*task);
    return true;
  }
  const Time read_until = made_at(reached_.view());
  const bool is_top_next =
      !heap_.empty() && !heap_.top().is_spared && heap_.top().ended_at < read_until;
  if (!is_top_next && !progress.has_read_all) {
    if (!progress.wants(read_until)) return false;
    VCP_TRY(read_ahead(progress));
    return true;
  }
  if (heap_.empty() || !progress.wants(heap_.top().ended_at, heap_.top().is_spared)) return false;
  take_top(progress);
  return true;
}

Result<> ExpiryQueue::read_ahead(Progress& progress) {
  std::size_t count = 0;
  const auto visit = [&](std::string_view key, std::string_view bytes) {
    std::ranges::copy(key.substr(0, reached_.bytes.size()), reached_.bytes.begin());
    if (const std::optional<model::Task> task = decode_retained(bytes)) add(*task);
    return ++count < kTasksReadAhead;
  };
  const std::string first = std::string(reached_.view()) + '\0';
  VCP_TRY(backend_.scan(store::Table::finished, first, "", store::Order::ascending, visit));
  progress.examined += count;
  progress.has_read_all = count < kTasksReadAhead;
  return {};
}

void ExpiryQueue::add(const model::Task& task) {
  // After the clock was set back, a task can seem to have ended before it was made.
  const Time made = made_at(task.id.view());
  if (!task.spec->set) {
    return heap_.push({.ended_at = std::max(made, task.updated_at), .id = task.id.bytes});
  }
  const model::SetId set = task.spec->set->set;
  if (!sets_.find(set)) return doomed_.push_back(task.id);
  Members& members = members_[set];
  if (members.ids.empty()) heap_.push({.is_set = true, .ended_at = made, .id = set.bytes});
  members.ids.push_back(task.id);
  members.last_made = std::max(members.last_made, made);
  if (states_.find(task.id)) members.has_state = true;
}

/// Yields the top of the heap, or moves it to its proper place.
void ExpiryQueue::take_top(Progress& progress) {
  Entry entry = heap_.top();
  heap_.pop();
  if (entry.is_set) return take_set(entry, progress);
  const TaskId id{entry.id};
  if (entry.is_spared || entry.ended_at <= progress.request.ended_before || !states_.find(id)) {
    return doomed_.push_back(id);
  }
  entry.is_spared = true;
  heap_.push(entry);
}

void ExpiryQueue::take_set(Entry entry, Progress& progress) {
  const model::SetPtr set = sets_.find({entry.id});
  if (!set) return doom_members({entry.id});
  // If the set has ended only during this scan, its last tasks are still unknown.
  if (!set->has_ended() || set->commit > progress.request.commit) {
    return progress.expired.running_sets.push_back(entry);
  }
  Members& members = members_[set->id];
  const Entry placed = entry;
  entry.ended_at = std::max(members.last_made, set->updated_at);
  entry.is_spared = members.has_state && entry.ended_at > progress.request.ended_before;
  if (entry > placed) return heap_.push(entry);
  progress.expired.sets.push_back(entry);
  progress.in_sets += members.ids.size();
}

void ExpiryQueue::doom_members(const model::SetId& set) {
  const auto members = members_.extract(set);
  if (members.empty()) return;
  doomed_.insert(doomed_.end(), members.mapped().ids.begin(), members.mapped().ids.end());
}

}  // namespace vcp::server
