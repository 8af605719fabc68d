// SPDX-License-Identifier: Apache-2.0
#include "vcp/coordinator/deletion.hpp"

#include <algorithm>
#include <memory>
#include <string_view>

#include "reuse.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/coordinator/receipt_log.hpp"
#include "vcp/coordinator/records.hpp"

namespace vcp::coordinator {

using store::Table;

namespace {

/// In Table::meta, followed by the id of a set that is gone and may still have tasks. The value is
/// the id of its newest task, then its owner.
constexpr std::string_view kDeletedSetPrefix = "deleted_set/";

/// One step reads the ids of this many tasks of a set.
constexpr std::uint32_t kMaxCheckedMembers = 10'000;

template <class Id>
Id id_at_end(std::string_view bytes) {
  Id id;
  const std::size_t size = std::min(bytes.size(), id.bytes.size());
  std::ranges::copy(bytes.substr(bytes.size() - size), id.bytes.begin());
  return id;
}

std::string deleted_set_key(const mesh::SetId& id) {
  return std::string(kDeletedSetPrefix).append(id.view());
}

/// Takes the task out of the reuse index. If it reused a result, the original takes its place.
void erase_equal(Writer& writer, const EndedTask& task) {
  const Views& views = writer.views;
  for (const std::string& key : task.equality) {
    if (key.empty()) continue;
    const auto known = views.store.get(Table::equal, key);
    if (!known || !*known || **known != task.id.view()) continue;
    if (task.original && views.tasks.is_kept(*task.original).value_or(false)) {
      writer.batch.put(Table::equal, key, task.original->view());
    } else {
      writer.batch.erase(Table::equal, key);
    }
  }
}

void erase_task(Writer& writer, const EndedTask& task) {
  store::Batch& batch = writer.batch;
  const std::string owned = owned_key(task.owner, task.id.view());
  batch.erase(Table::finished, task.id.view());
  batch.erase(Table::by_owner, owned);
  batch.erase(Table::dead, owned);
  for (const std::string& key : task.tags) batch.erase(Table::by_tag, key);
  if (task.place) batch.erase(Table::set_tasks, place_key(*task.place));
  erase_equal(writer, task);
  ReceiptLog::forget(batch, task.id);
  if (task.proof) batch.erase(Table::proofs, proof_key(*task.proof, owned));
  for (const Digest& content : task.contents) writer.release(task.owner, content, task.ended_at);
}

}  // namespace

// --- Tasks

EndedTask::EndedTask(const mesh::Task& task)
    : id(task.id),
      owner(task.spec->owner),
      ended_at(task.updated_at),
      tags(tag_keys(task)),
      equality{equality_key(*task.spec), own_run_key(task)} {
  if (task.spec->set) place = *task.spec->set;
  if (task.reused) original = task.reused->task;
  for (const auto& payloads : {task.spec->payloads(), payloads_of(task)}) {
    for (const mesh::Payload* payload : payloads) contents.push_back(*payload->content);
  }
  if (const mesh::Evidence* evidence = task.evidence()) proof = evidence->id;
  if (task.rechecked || !task.own_runs->empty()) checked = std::make_shared<mesh::Task>(task);
}

Result<DeletedTasks> delete_tasks(Writer& writer, std::span<const EndedTask> tasks) {
  DeletedTasks counts;
  std::vector<const EndedTask*> going;
  std::vector<TaskId> ids;
  std::vector<std::string> refuted;
  for (const EndedTask& task : tasks) {
    // Its content must not be released twice, or that of other tasks would go.
    const Result<bool> kept = writer.views.tasks.is_kept(task.id);
    if (!kept) return std::unexpected(kept.error());
    if (!*kept) continue;
    if (task.place && writer.core.find_set(task.place->set)) {
      ++counts.in_sets;
    } else if (writer.core.is_awaited({task.id.bytes})) {
      ++counts.needed;
    } else {
      going.push_back(&task);
      ids.push_back(task.id);
      if (task.checked) add_refuted(writer.views.store, writer.views.tasks, *task.checked, refuted);
    }
  }
  writer.forget_tasks(ids);
  for (const EndedTask* task : going) erase_task(writer, *task);
  // Without the task that refuted them, these results would be reused again.
  for (const std::string& key : refuted) writer.batch.erase(Table::equal, key);
  counts.deleted = ids.size();
  return counts;
}

// --- Sets

Result<std::vector<SetDeletion>> SetDeletion::unfinished(const store::Backend& backend) {
  std::vector<SetDeletion> all;
  const auto visit = [&all](std::string_view key, std::string_view value) {
    if (!key.starts_with(kDeletedSetPrefix)) return false;
    SetDeletion deletion;
    const std::size_t id_size = std::min(value.size(), deletion.newest_.bytes.size());
    deletion.id_ = id_at_end<mesh::SetId>(key);
    deletion.newest_ = id_at_end<TaskId>(value.substr(0, id_size));
    deletion.owner_ = value.substr(id_size);
    all.push_back(std::move(deletion));
    return true;
  };
  const Result<> scanned =
      backend.scan(Table::meta, kDeletedSetPrefix, "", store::Order::ascending, visit);
  if (!scanned) return std::unexpected(scanned.error());
  return all;
}

Result<> SetDeletion::step(Writer& writer) {
  return set_ ? remove_set(writer) : delete_members(writer);
}

Result<> SetDeletion::remove_set(Writer& writer) {
  const mesh::SetPtr set = writer.core.find_set(id_);
  if (!set) return fail(Code::not_found, "there is no such set");
  if (!set->has_ended()) {
    return fail(Code::conflict, "the set has not ended; cancel it or wait for it first");
  }
  if (set != set_) return fail(Code::conflict, "the set has just changed; try again");
  if (writer.core.is_awaited({id_.bytes})) {
    return fail(Code::conflict, "unfinished tasks need the files of this set");
  }
  const Result<bool> all_checked = check_members(writer);
  if (!all_checked) return std::unexpected(all_checked.error());
  if (!*all_checked) return {};
  writer.core.forget_set(id_);
  writer.batch.put(Table::meta, deleted_set_key(id_), std::string(newest_.view()) + owner_);
  set_.reset();
  return {};
}

/// Looks at the next tasks of the set. Returns whether these were the last.
Result<bool> SetDeletion::check_members(const Writer& writer) {
  const std::uint32_t end = std::min(checked_ + kMaxCheckedMembers, set_->submitted);
  if (checked_ == end) return true;
  std::optional<TaskId> needed;
  const auto visit = [&](std::string_view, std::string_view value) {
    const auto id = id_at_end<TaskId>(value);
    newest_ = std::max(newest_, id);
    if (writer.core.is_awaited({id.bytes})) needed = id;
    return !needed;
  };
  const Result<> scanned =
      writer.views.store.scan(Table::set_tasks, place_key({id_, checked_}), place_key({id_, end}),
                              store::Order::ascending, visit);
  if (!scanned) return std::unexpected(scanned.error());
  if (needed) {
    return fail(Code::conflict,
                "unfinished tasks need the files of task " + needed->to_string() + " of this set");
  }
  checked_ = end;
  return end == set_->submitted;
}

/// Table::set_tasks lacks the tasks that a retry replaced, so this goes through all of the owner's
/// tasks whose ids lie between those of the set and of its newest task.
Result<> SetDeletion::delete_members(Writer& writer) {
  if (next_.empty()) next_ = owned_key(owner_, id_.view());
  const std::string first = next_;
  const std::string last = std::max(first, owned_key(owner_, newest_.view()) + '\0');
  std::vector<EndedTask> members;
  std::size_t weight = 0;
  const auto visit = [&](std::string_view key, std::string_view) {
    next_ = std::string(key) + '\0';
    const Result<mesh::TaskPtr> task = writer.views.tasks.find(id_at_end<TaskId>(key));
    if (!task) spdlog::warn("keeping an ended task that cannot be read: {}", task.error().message);
    const bool is_member = task && *task && (*task)->spec->set && (*task)->spec->set->set == id_;
    weight += is_member ? members.emplace_back(**task).weight() : 1;
    return weight < kMaxDeletedPerTurn;
  };
  const Result<> scanned =
      writer.views.store.scan(Table::by_owner, first, last, store::Order::ascending, visit);
  if (!scanned) return scanned;
  const Result<DeletedTasks> counts = delete_tasks(writer, members);
  if (!counts) return std::unexpected(counts.error());
  postponed_ = postponed_ || counts->needed > 0;
  done_ = weight < kMaxDeletedPerTurn;
  if (done_ && !postponed_) writer.batch.erase(Table::meta, deleted_set_key(id_));
  return {};
}

// --- Blobs

Result<> BlobDeletion::step(Writer& writer) {
  const auto page = writer.views.blobs.list(filter_.owner, reached_, kMaxDeletedPerTurn);
  for (const auto& blob : page) {
    const Holding holding = writer.views.usage.holding(blob->owner, blob->digest);
    const bool goes = filter_.only_orphaned ? is_orphaned(holding) : !is_in_use(holding);
    if (!goes || holding.used_at >= filter_.used_before) continue;
    ++blobs_;
    bytes_ += blob->size;
    if (!filter_.dry_run) writer.erase_blob(*blob);
  }
  done_ = page.size() < kMaxDeletedPerTurn;
  if (!done_) reached_.emplace(page.back()->owner, page.back()->digest);
  return {};
}

}  // namespace vcp::coordinator
