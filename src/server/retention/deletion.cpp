// SPDX-License-Identifier: Apache-2.0
#include "deletion.hpp"

#include <algorithm>
#include <memory>
#include <string_view>

#include "checkpoints/state_keeper.hpp"
#include "content/commands.hpp"
#include "engine/transaction.hpp"
#include "records/keys.hpp"
#include "records/records.hpp"
#include "retries/attempts.hpp"
#include "retries/traces.hpp"
#include "state/receipts/receipt_log.hpp"
#include "state/tasks/checkpoint_list.hpp"
#include "state/tasks/reuse.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using store::Table;

namespace {

/// A key prefix in Table::meta, followed by the id of a removed set that may still have tasks.
constexpr std::string_view kDeletedSetPrefix = "deleted_set/";

/// Decoding this many bytes of a record costs about as much as deleting one task.
constexpr std::size_t kBytesPerWeight = 4'096;

/// The number of a set's tasks that one step checks for dependents.
constexpr std::uint32_t kMaxCheckedMembers = 10'000;

template <class Id>
Id id_at_end(std::string_view bytes) {
  Id id;
  const std::size_t size = std::min(bytes.size(), id.bytes.size());
  std::ranges::copy(bytes.substr(bytes.size() - size), id.bytes.begin());
  return id;
}

std::string deleted_set_key(const model::SetId& id) {
  return std::string(kDeletedSetPrefix).append(id.view());
}

/// Returns whether the task reused the result of another task that is still fit for reuse.
bool has_sound_original(const Views& views, const EndedTask& task) {
  if (!task.original || !views.tasks.is_kept(*task.original).value_or(false)) return false;
  const model::TaskPtr original = views.tasks.find(*task.original).value_or(nullptr);
  return original && !is_refuted(views.store, views.tasks, *original).value_or(true);
}

/// Removes the task from the reuse index. If it reused a result, the original task replaces it.
void erase_equal(Transaction& transaction, const EndedTask& task) {
  for (const std::string& key : task.equality) {
    const auto is_noted = [&] {
      const auto known = transaction.views.store.get(Table::equal, key);
      return known && *known && **known == task.id.view();
    };
    if (key.empty() || !is_noted()) continue;
    // An earlier cycle may have deleted both this entry and the task that refutes the original.
    // Both leave the store together when that commit becomes durable, so recheck the entry last.
    if (has_sound_original(transaction.views, task) && is_noted()) {
      transaction.batch.put(Table::equal, key, task.original->view());
    } else {
      transaction.batch.erase(Table::equal, key);
    }
  }
}

/// Erases the task's entry in its set. If a retry replaced the task, the entry belongs to the
/// successor, so only the replacement marker is erased.
void erase_place(Transaction& transaction, const model::SetPosition& place, const TaskId& task) {
  const std::string key = replaced_prefix(place.set).append(task.view());
  if (transaction.views.store.get(Table::meta, key).value_or(std::nullopt)) {
    transaction.batch.erase(Table::meta, key);
  } else {
    transaction.batch.erase(Table::set_tasks, place_key(place));
  }
}

/// Adds the task to `members` unless it is already deleted, and returns the cost of doing so, which
/// counts towards kMaxDeletedPerCycle.
std::size_t add_member(const Views& views, const TaskId& id, std::vector<EndedTask>& members) {
  if (!views.tasks.is_kept(id).value_or(true)) return 1;
  const auto record = views.store.get(Table::finished, id.view());
  if (record && !*record) return 1;
  const Result<model::Task> task = record ? decode_task(**record) : std::unexpected(record.error());
  if (task) return members.emplace_back(*task).weight() + (*record)->size() / kBytesPerWeight;
  spdlog::warn("keeping an ended task that cannot be read: {}", task.error().message);
  return 1;
}

/// Returns what the task adds to its owner's usage now. A log may have arrived since it was read.
std::uint64_t counted_bytes_now(const Views& views, const EndedTask& task) {
  if (!task.may_get_log) return task.counted_bytes;
  const model::TaskPtr current = views.tasks.find(task.id).value_or(nullptr);
  return current ? EndedTask(*current).counted_bytes : task.counted_bytes;
}

void erase_task(Transaction& transaction, const EndedTask& task) {
  store::Batch& batch = transaction.batch;
  const std::string owned = owned_key(task.owner, task.id.view());
  batch.erase(Table::finished, task.id.view());
  batch.erase(Table::by_owner, owned);
  batch.erase(Table::dead, owned);
  for (const std::string& key : task.tags) batch.erase(Table::by_tag, key);
  if (task.place) erase_place(transaction, *task.place, task.id);
  // The retries of suspect tasks are recorded too.
  if (task.may_have_retry || !transaction.views.offenders.empty()) forget_retry(batch, task.id);
  if (!transaction.views.offenders.empty()) forget_repair(batch, task.id);
  const auto repair = noted_repair(transaction.views, task.id);
  transaction.has_changed_repairs |= !repair || repair->has_value();
  erase_equal(transaction, task);
  ReceiptLog::forget(batch, task.id);
  if (task.has_checkpoints) {
    forget_checkpoints(batch, task.id);
    drop_resumable_state(transaction, task.id);
    transaction.has_forgotten_checkpoints = true;
  }
  if (task.proof) batch.erase(Table::proofs, proof_key(*task.proof, owned));
  for (const Digest& content : task.contents)
    transaction.release(task.owner, content, task.ended_at);
}

}  // namespace

// --- Tasks

EndedTask::EndedTask(const model::Task& task)
    : id(task.id),
      owner(task.spec->owner),
      ended_at(task.updated_at),
      tags(tag_keys(task)),
      equality{equality_key(*task.spec), own_run_key(task), lone_seeded_key(*task.spec)} {
  if (task.spec->set) place = *task.spec->set;
  may_have_retry = is_retry_noted(task);
  counted_bytes = checkpoint_list_bytes(task) + (task.history ? task.history->counted_bytes : 0);
  may_get_log = task.status == model::TaskStatus::cancelled && task.history;
  keeps_files = task.spec->keeps_files();
  has_checkpoints = task.spec->has_checkpoints();
  if (task.reused) original = task.reused->task;
  for (const auto& payloads : {task.spec->payloads(), payloads_of(task)}) {
    for (const model::Payload* payload : payloads) contents.push_back(*payload->content);
  }
  if (const model::Evidence* evidence = task.evidence()) proof = evidence->id;
  if (task.checks.is_confirmed_by_rerun() || !task.coordinator_runs->empty())
    checked = std::make_shared<model::Task>(task);
}

Result<DeletedTasks> delete_tasks(Transaction& transaction, std::span<const EndedTask> tasks) {
  DeletedTasks counts;
  std::vector<const EndedTask*> going;
  std::vector<TaskId> ids;
  std::vector<std::string> refuted;
  TraceWriter traces(transaction.views, transaction.batch);
  for (const EndedTask& task : tasks) {
    // Releasing a task's content twice could remove files that other tasks still use.
    VCP_TRY_ASSIGN(const bool kept, transaction.views.tasks.is_kept(task.id));
    if (!kept) continue;
    if (task.place && transaction.scheduler.find_set(task.place->set)) {
      ++counts.in_sets;
    } else if (transaction.scheduler.is_awaited({task.id.bytes})) {
      ++counts.needed;
    } else {
      if (task.keeps_files) VCP_TRY(traces.add(task.id));
      going.push_back(&task);
      ids.push_back(task.id);
      if (task.checked)
        add_refuted(transaction.views.store, transaction.views.tasks, *task.checked, refuted);
    }
  }
  for (const EndedTask* task : going) {
    transaction.views.usage.resize(task->owner, counted_bytes_now(transaction.views, *task), 0);
  }
  transaction.views.tasks.forget(ids, transaction.commit);
  transaction.forgotten += ids.size();
  for (const EndedTask* task : going) erase_task(transaction, *task);
  // Without the task that refuted them, these results would be reused again.
  for (const std::string& key : refuted) transaction.batch.erase(Table::equal, key);
  counts.deleted = ids.size();
  return counts;
}

Result<> CheckpointDeletion::step(Transaction& transaction) {
  VCP_TRY_ASSIGN(const bool more,
                 erase_forgotten_checkpoints(transaction.views.store, transaction.batch,
                                             kMaxDeletedPerCycle, reached_));
  done_ = !more;
  return {};
}

// --- Sets

Result<std::vector<SetDeletion>> SetDeletion::unfinished(const store::Backend& backend,
                                                         std::string_view only) {
  const std::string prefix = std::string(kDeletedSetPrefix).append(only);
  std::vector<SetDeletion> all;
  const auto visit = [&](std::string_view key, std::string_view) {
    if (!key.starts_with(prefix)) return false;
    SetDeletion deletion;
    deletion.id_ = id_at_end<model::SetId>(key);
    all.push_back(std::move(deletion));
    return true;
  };
  VCP_TRY(backend.scan(Table::meta, prefix, "", store::Order::ascending, visit));
  return all;
}

Result<> SetDeletion::step(Transaction& transaction) {
  return set_ ? remove_set(transaction) : delete_members(transaction);
}

Result<> SetDeletion::remove_set(Transaction& transaction) {
  const model::SetPtr set = transaction.scheduler.find_set(id_);
  if (!set) return fail(Code::not_found, "there is no such set");
  if (!set->has_ended()) {
    return fail(Code::conflict, "the set has not ended; cancel it or wait for it first");
  }
  if (set != set_) return fail(Code::conflict, "the set has just changed; try again");
  if (transaction.scheduler.is_awaited({id_.bytes})) {
    return fail(Code::conflict, "unfinished tasks need the files of this set");
  }
  VCP_TRY_ASSIGN(const bool all_checked, check_members(transaction));
  if (!all_checked) return {};
  transaction.scheduler.forget_set(id_);
  transaction.batch.put(Table::meta, deleted_set_key(id_), "");
  set_.reset();
  return {};
}

/// Checks that no task depends on the next batch of the set's tasks. Returns true after the last.
Result<bool> SetDeletion::check_members(const Transaction& transaction) {
  const std::uint32_t end = std::min(checked_ + kMaxCheckedMembers, set_->submitted);
  if (checked_ == end) return true;
  std::optional<TaskId> needed;
  const auto visit = [&](std::string_view, std::string_view value) {
    const auto id = id_at_end<TaskId>(value);
    if (transaction.scheduler.is_awaited({id.bytes})) needed = id;
    return !needed;
  };
  VCP_TRY(transaction.views.store.scan(Table::set_tasks, place_key({id_, checked_}),
                                       place_key({id_, end}), store::Order::ascending, visit));
  if (needed) {
    return fail(Code::conflict,
                "unfinished tasks need the files of task " + needed->to_string() + " of this set");
  }
  checked_ = end;
  return end == set_->submitted;
}

/// Deletes the next batch of tasks: the replaced ones first, then the set's current members, which
/// may have confirmed their files.
Result<> SetDeletion::delete_members(Transaction& transaction) {
  std::vector<EndedTask> members;
  std::size_t weight = 0;
  const auto walk = [&](Table table, const std::string& prefix) {
    const auto visit = [&](std::string_view key, std::string_view value) {
      next_ = std::string(key) + '\0';
      weight +=
          add_member(transaction.views, id_at_end<TaskId>(at_members_ ? value : key), members);
      return weight < kMaxDeletedPerCycle;
    };
    const std::string first = next_.empty() ? prefix : next_;
    const std::string last = prefix + std::string(TaskId{}.bytes.size() + 1, '\xff');
    return transaction.views.store.scan(table, first, last, store::Order::ascending, visit);
  };
  if (!at_members_) {
    VCP_TRY(walk(Table::meta, replaced_prefix(id_)));
    at_members_ = weight < kMaxDeletedPerCycle;
    if (at_members_) next_.clear();
  }
  if (at_members_) {
    VCP_TRY(walk(Table::set_tasks, std::string(id_.view())));
  }
  VCP_TRY_ASSIGN(const DeletedTasks counts, delete_tasks(transaction, members));
  postponed_ = postponed_ || counts.needed > 0;
  done_ = weight < kMaxDeletedPerCycle;
  if (done_) transaction.batch.erase(Table::meta, restart_key(id_));
  if (done_ && !postponed_) transaction.batch.erase(Table::meta, deleted_set_key(id_));
  return {};
}

// --- Blobs

Result<> BlobDeletion::step(Transaction& transaction) {
  const auto page = transaction.views.blobs.list(filter_.owner, reached_, kMaxDeletedPerCycle);
  for (const auto& blob : page) {
    const Holding holding = transaction.views.usage.holding(blob->owner, blob->digest);
    const bool goes = filter_.only_orphaned ? is_orphaned(holding) : !is_in_use(holding);
    if (!goes || holding.used_at >= filter_.used_before) continue;
    ++blobs_;
    bytes_ += blob->size;
    if (!filter_.dry_run) erase_blob(transaction, *blob);
  }
  done_ = page.size() < kMaxDeletedPerCycle;
  if (!done_) reached_.emplace(page.back()->owner, page.back()->digest);
  return {};
}

}  // namespace vcp::server
