// SPDX-License-Identifier: Apache-2.0
#include "task_store.hpp"

#include <algorithm>
#include <unordered_set>
#include <utility>

#include "records/records.hpp"
#include "state/keys_after.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {
namespace {

using model::Task;
using model::TaskPtr;

/// The maximum number of records that one call scans for matches. In memory, it is for each owner.
constexpr std::size_t kMaxScanned = 10'000;

/// The maximum number of record bytes that one call reads from the store.
constexpr std::size_t kMaxRead = 16 << 20;

/// Estimates the size of a task's record from the parts that can take megabytes.
std::size_t record_bytes(const Task& task) {
  std::size_t bytes = 0;
  const auto add = [&bytes](const auto& files) {
    for (const auto& file : files) bytes += sizeof file + file.path.size();
  };
  if (task.spec->files) add(task.spec->files->list);
  if (task.spec->borrowed) add(*task.spec->borrowed);
  for (const model::NodeResult& node_result : task.node_results) {
    bytes += node_result.result->log.size();
    if (node_result.result->written) add(node_result.result->written->files.list);
  }
  return bytes;
}

/// A key that sorts after every id.
const std::string kAfterIds(17, '\xff');

/// A range of store keys that end with the ids of ended tasks.
struct Source {
  store::Table table;
  std::string prefix;
};

/// Returns the key range that leaves the fewest tasks to scan for this filter.
Source source_of(const TaskFilter& filter) {
  using store::Table;
  const std::string owner = filter.owner.value_or("");
  if (!filter.tags.empty()) return {Table::by_tag, tag_prefix(owner, filter.tags.front())};
  if (!filter.owner) return {Table::finished, ""};
  const bool only_failed = filter.status == TaskStatuses(model::TaskStatus::failed);
  return {only_failed ? Table::dead : Table::by_owner, owned_key(owner, "")};
}

/// Returns the end of the zone that starts at `begin`, or nothing if too few tasks are left for
/// one.
Result<std::optional<TaskId>> find_zone_end(const store::Backend& backend, const TaskId& begin) {
  std::optional<TaskId> end;
  std::size_t seen = 0;
  const auto count = [&](std::string_view id, std::string_view) {
    if (++seen <= ZoneMap::kTasksPerZone || id.size() != begin.bytes.size()) return true;
    std::ranges::copy(id, end.emplace().bytes.begin());
    return false;
  };
  VCP_TRY(backend.scan(store::Table::finished, begin.view(), "", store::Order::ascending, count));
  return end;
}

/// Returns the ids of up to `count` members of a set, starting at `first`.
Result<std::vector<TaskId>> read_member_ids(const store::Backend& backend,
                                            const model::SetPosition& first, std::size_t count) {
  std::vector<TaskId> ids;
  const auto take = [&ids, count](std::string_view, std::string_view id) {
    std::ranges::copy(id, ids.emplace_back().bytes.begin());
    return ids.size() < count;
  };
  VCP_TRY(backend.scan(store::Table::set_tasks, place_key(first),
                       place_key({first.set, model::SetPosition::kNext}), store::Order::ascending,
                       take));
  return ids;
}

}  // namespace

TaskPtr TaskStore::find_in_memory(const TaskId& id) const {
  const SharedLock lock(mutex_);
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? nullptr : found->second;
}

Result<TaskPtr> TaskStore::find(const TaskId& id) const {
  if (TaskPtr task = find_in_memory(id)) return task;
  VCP_TRY_ASSIGN(const auto stored, backend_.get(store::Table::finished, id.view()));
  if (!stored) return nullptr;
  VCP_TRY_ASSIGN(auto task, decode_task(*stored));
  return std::make_shared<const Task>(std::move(task));
}

Result<TaskPtr> TaskStore::find_proven(const Digest& proof,
                                       const std::optional<std::string>& owner) const {
  const std::string first = proof_key(proof, owner ? owned_key(*owner, "") : "");
  std::optional<TaskId> id;
  const auto take = [&](std::string_view key, std::string_view) {
    if (!key.starts_with(first)) return false;
    id.emplace();
    std::ranges::copy(key.substr(key.size() - id->bytes.size()), id->bytes.begin());
    return false;
  };
  VCP_TRY(backend_.scan(store::Table::proofs, first, "", store::Order::ascending, take));
  if (!id) return nullptr;
  return find(*id);
}

Result<TaskPage> TaskStore::list(const TaskFilter& filter, std::optional<TaskId> before,
                                 std::size_t limit) const {
  // Scan memory first: a task that is evicted in the meantime is already in the store.
  std::vector<Walk> walks;
  walks.push_back(walk_memory(filter, before, limit));
  if (filter.admits_ended()) {
    const Walk& memory = walks.front();
    const IdRange range{.begin = memory.exhausted ? TaskId() : memory.reached, .end = before};
    VCP_TRY_ASSIGN(Walk stored, walk_store(filter, range, limit));
    walks.push_back(std::move(stored));
  }

  // The results are complete only from the newest id down to the highest id where a walk stopped.
  std::optional<TaskId> cut;
  TaskPage page;
  for (Walk& walk : walks) {
    if (!walk.exhausted && (!cut || walk.reached > *cut)) cut = walk.reached;
    std::ranges::move(walk.tasks, std::back_inserter(page.tasks));
  }
  if (cut) std::erase_if(page.tasks, [&cut](const TaskPtr& task) { return task->id < *cut; });
  // If both walks found a task, keep the in-memory record, because only it has the commit number.
  std::ranges::sort(page.tasks, std::greater<>{},
                    [](const TaskPtr& task) { return std::pair(task->id, task->commit); });
  const auto doubles = std::ranges::unique(page.tasks, {}, &Task::id);
  page.tasks.erase(doubles.begin(), doubles.end());
  if (page.tasks.size() > limit) {
    page.tasks.resize(limit);
    page.next = page.tasks.back()->id;
  } else {
    page.next = cut;
  }
  return page;
}

Result<SetPage> TaskStore::list_set(const model::SetId& set, std::uint32_t first,
                                    std::optional<TaskStatuses> status, std::size_t limit) const {
  SetPage page{.tasks = {}, .next = first};
  std::size_t read = 0;
  // Most pages fill with the first ids, and one more id tells whether another page follows.
  for (const std::size_t count : {std::min(limit, kMaxScanned) + 1, kMaxScanned}) {
    VCP_TRY_ASSIGN(const auto ids, read_member_ids(backend_, {set, *page.next}, count));
    for (const TaskId& id : ids) {
      if (page.tasks.size() == limit || read > kMaxRead || *page.next - first == kMaxScanned) {
        return page;
      }
      VCP_TRY_ASSIGN(const TaskPtr task, find_member(id));
      if (task) read += record_bytes(*task);
      if (task && (!status || status->contains(task->status))) page.tasks.push_back(task);
      ++*page.next;
    }
    if (ids.size() < count) break;
  }
  page.next.reset();
  return page;
}

Result<TaskPtr> TaskStore::find_in_set(const model::SetPosition& place) const {
  VCP_TRY_ASSIGN(const auto stored, backend_.get(store::Table::set_tasks, place_key(place)));
  TaskId id;
  if (!stored || stored->size() != id.bytes.size()) return nullptr;
  std::ranges::copy(*stored, id.bytes.begin());
  return find_member(id);
}

/// Returns the task that a set's index names, or the later segment that has taken its place. The
/// index is read from the store, and so can lag behind the tasks in memory.
Result<TaskPtr> TaskStore::find_member(const TaskId& id) const {
  Result<TaskPtr> task = find(id);
  while (task && *task && (*task)->next && (*task)->spec->set->segment) {
    task = find(*(*task)->next);
  }
  return task;
}

TaskStore::Walk TaskStore::walk_memory(const TaskFilter& filter,
                                       const std::optional<TaskId>& before,
                                       std::size_t limit) const {
  const CopyTimer timer;
  Walk walk;
  {
    const SharedLock lock(mutex_);
    if (!filter.owner) {
      walk = walk_ids(by_id_, ids_, filter, before, limit, kMaxScanned * by_owner_.size());
    } else if (const auto owned = by_owner_.find(*filter.owner); owned != by_owner_.end()) {
      walk = walk_ids(by_id_, owned->second, filter, before, limit, kMaxScanned);
    }
  }
  observe_(timer.finish("tasks", walk.tasks));
  return walk;
}

TaskStore::Walk TaskStore::walk_ids(const ById& by_id, const Ids& tasks, const TaskFilter& filter,
                                    const std::optional<TaskId>& before, std::size_t limit,
                                    std::size_t max_scanned) {
  Walk walk;
  std::size_t examined = 0;
  tasks.descend(before ? &*before : nullptr, [&](const TaskId& id) {
    if (++examined > max_scanned || walk.tasks.size() > limit) {
      walk.exhausted = false;
      return false;
    }
    walk.reached = id;
    const TaskPtr& task = by_id.at(id);
    if (filter.admits(*task)) walk.tasks.push_back(task);
    return true;
  });
  return walk;
}

Result<TaskStore::Walk> TaskStore::walk_store(const TaskFilter& filter, const IdRange& range,
                                              std::size_t limit) const {
  Walk walk;
  std::size_t examined = 0;
  std::size_t read = 0;
  Result<> damage;
  const auto consider = [&](std::string_view id, std::string_view record) {
    if (++examined > kMaxScanned || read > kMaxRead || walk.tasks.size() > limit) {
      walk.exhausted = false;
      return false;
    }
    auto task = decode_task(record);
    if (!task) {
      damage = std::unexpected(task.error());
      return false;
    }
    std::ranges::copy(id, walk.reached.bytes.begin());
    read += record.size();
    if (filter.admits(*task)) {
      walk.tasks.push_back(std::make_shared<const Task>(std::move(*task)));
    }
    return true;
  };

  const Source source = source_of(filter);
  const auto visit = [&](std::string_view key, std::string_view value) {
    const std::string_view id = key.substr(source.prefix.size());
    if (source.table == store::Table::finished) return consider(id, value);
    const auto record = backend_.get(store::Table::finished, id);
    if (!record) damage = std::unexpected(record.error());
    return record && (!*record || consider(id, **record));
  };
  SharedLock lock(mutex_);
  const std::vector<IdRange> parts = zones_.candidates(filter, range);
  lock.unlock();
  for (const IdRange& part : parts) {
    const std::string begin = source.prefix + std::string(part.begin.view());
    const std::string end = source.prefix + (part.end ? std::string(part.end->view()) : kAfterIds);
    const Result<> scanned =
        backend_.scan(source.table, begin, end, store::Order::descending, visit);
    VCP_TRY(damage);
    VCP_TRY(scanned);
    if (!walk.exhausted) break;
  }
  return walk;
}

Result<bool> TaskStore::summarise_zone() const {
  const std::unique_lock only_one(summarising_, std::try_to_lock);
  if (!only_one) return false;
  MutexLock lock(mutex_);
  const TaskId begin = zones_.prepare_next();
  lock.unlock();
  VCP_TRY_ASSIGN(const auto end, find_zone_end(backend_, begin));
  if (!end) return false;

  // The zone must exist before it is read, or it would miss tasks that leave memory meanwhile.
  lock.lock();
  zones_.append(*end);
  lock.unlock();
  TaskSummary summary;
  bool is_damaged = false;
  const auto add = [&](std::string_view, std::string_view record) {
    const auto task = decode_task(record);
    is_damaged = !task;
    if (task) summary.add(*task);
    return !is_damaged;
  };
  VCP_TRY(backend_.scan(store::Table::finished, begin.view(), end->view(), store::Order::ascending,
                        add));
  lock.lock();
  if (!is_damaged)
    zones_.complete(summary);  // Otherwise the lists that reach it report the damage.
  return true;
}

std::size_t TaskStore::count_active(const std::optional<std::string>& owner) const {
  const SharedLock lock(mutex_);
  if (!owner) return by_id_.size() - ended_.size();
  const auto found = active_.find(*owner);
  return found == active_.end() ? 0 : found->second;
}

std::vector<std::string> TaskStore::active_owners(const std::string& after,
                                                  std::size_t count) const {
  const SharedLock lock(mutex_);
  return keys_after(active_, after, count);
}

void TaskStore::apply(std::span<const scheduler::TaskChange> changes, std::uint64_t durable) {
  std::erase_if(deleted_, [durable](const auto& entry) { return entry.second <= durable; });
  if (changes.empty()) return;
  const MutexLock lock(mutex_);
  for (const auto& change : changes) {
    put(change.record);
    if (is_final(change.record->status)) ended_.push_back(change.record);
  }
  while (ended_.size() > keep_ended_ && ended_.front()->commit <= durable) {
    const TaskPtr task = std::move(ended_.front());
    ended_.pop_front();
    zones_.add(*task);
    drop(task);
  }
}

void TaskStore::amend(const TaskPtr& task) {
  const MutexLock lock(mutex_);
  if (const auto old = by_id_.find(task->id); old != by_id_.end()) std::erase(ended_, old->second);
  put(task);
  ended_.push_back(task);
}

Result<bool> TaskStore::is_kept(const TaskId& id) const {
  if (deleted_.contains(id)) return false;
  if (const SharedLock lock(mutex_); by_id_.contains(id)) return true;
  VCP_TRY_ASSIGN(const auto stored, backend_.get(store::Table::finished, id.view()));
  return stored.has_value();
}

void TaskStore::forget(std::span<const TaskId> ids, std::uint64_t commit) {
  for (const TaskId& id : ids) deleted_.emplace(id, commit);
  const MutexLock lock(mutex_);
  std::unordered_set<TaskPtr> gone;
  for (const TaskId& id : ids) {
    if (const auto found = by_id_.find(id); found != by_id_.end()) gone.insert(found->second);
  }
  if (gone.empty()) return;
  std::erase_if(ended_, [&gone](const TaskPtr& task) { return gone.contains(task); });
  for (const TaskPtr& task : gone) drop(task);
}

void TaskStore::assign(const std::vector<TaskPtr>& active) {
  const MutexLock lock(mutex_);
  by_id_.clear();
  ids_ = {};
  by_owner_.clear();
  active_.clear();
  for (const TaskPtr& task : ended_) zones_.add(*task);
  ended_.clear();
  for (const TaskPtr& task : active) put(task);
}

/// Adds or replaces a task in memory.
void TaskStore::put(const TaskPtr& task) {
  const std::string& owner = task->spec->owner;
  const TaskPtr old = std::exchange(by_id_[task->id], task);
  if (!old) {
    ids_.insert(task->id);
    by_owner_[owner].insert(task->id);
  }
  const bool is_active = !is_final(task->status);
  if (is_active == (old && !is_final(old->status))) return;
  std::size_t& count = active_[owner];
  count = is_active ? count + 1 : count - 1;
  if (count == 0) active_.erase(owner);
}

/// Removes a task from memory.
void TaskStore::drop(const TaskPtr& task) {
  by_id_.erase(task->id);
  ids_.erase(task->id);
  const auto owned = by_owner_.find(task->spec->owner);
  VCP_CHECK(owned != by_owner_.end());
  owned->second.erase(task->id);
  if (owned->second.empty()) by_owner_.erase(owned);
}

}  // namespace vcp::server
