// SPDX-License-Identifier: Apache-2.0
#include "retention.hpp"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "deletion.hpp"
#include "records/keys.hpp"
#include "records/read_table.hpp"
#include "retries/keeping.hpp"
#include "retries/traces.hpp"
#include "state/recovery.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/served_offences.hpp"

namespace vcp::server {

using store::Table;

namespace {

/// Returns whether the task or set cannot be deleted yet.
bool is_deletion_blocked(const Transaction& transaction, const ExpiryQueue::Entry& entry) {
  if (transaction.scheduler.is_awaited({entry.id})) return true;
  if (is_kept_for_repair(transaction.views, {entry.id}, transaction.now)) return true;
  const model::SetPtr set = entry.is_set ? transaction.scheduler.find_set({entry.id}) : nullptr;
  return set && !set->has_ended();
}

/// Runs one step of a deletion, and queues itself again until the deletion is done. After an error,
/// the next hourly sweep restarts the deletion.
template <class Deletion>
struct ContinueDeletion {
  CommandQueue& queue;
  DurableGate& gate;
  Deletion deletion;

  void run(Transaction& transaction) {
    if (const Result<> stepped = deletion.step(transaction); !stepped) {
      return spdlog::warn("cannot finish a deletion: {}", stepped.error().message);
    }
    if (deletion.done()) return;
    // Waiting for the disk keeps a large deletion from piling up commits.
    gate.wait_for_begun([next = *this](const Result<>& durable) {
      if (durable) next.queue.send(next);
    });
  }
};

}  // namespace

Result<> forget_offenders(const store::Backend& backend, store::Batch& batch, Offenders& offenders,
                          Time now) {
  std::vector<model::Node> gone;
  VCP_TRY(read_table(backend, Table::meta, decode_node, gone, kOffenderKeys, kOffenderKeysEnd));
  if (gone.empty()) return {};
  VCP_TRY_ASSIGN(const Time oldest, time_before_all_tasks(backend, now));
  const auto unserved = [](const model::Node& node) {
    return node.is_on_probation() ? node.offences() : 0;
  };
  struct Worst {
    const model::Node* unserved;
    const model::Node* served;
  };
  std::map<std::optional<TokenId>, Worst> by_token;
  for (const model::Node& node : gone) {
    Worst& worst =
        by_token.try_emplace(node.registration.credential(), Worst{&node, nullptr}).first->second;
    if (unserved(node) > unserved(*worst.unserved)) worst.unserved = &node;
    const std::uint64_t most = worst.served ? model::lasting_offences(*worst.served) : 0;
    if (model::lasting_offences(node) > most) worst.served = &node;
  }
  for (const model::Node& node : gone) {
    const Worst& worst = by_token.at(node.registration.credential());
    if (&node == worst.unserved || &node == worst.served || !node.registration.ephemeral) continue;
    if (std::max(node.last_seen, node.caught_at) >= oldest) continue;
    batch.erase(Table::meta, offender_key(node));
    offenders.forget(node);
  }
  return {};
}

struct Retention::DeleteExpired {
  Retention& retention;
  Result<ExpiryQueue::Expired> expired;

  void run(Transaction& transaction) const { retention.finish_scan(transaction, expired); }
};

Result<> Retention::load(RecoveredState& stored) {
  for (const auto& set : stored.sets) note_size(*set);
  return {};
}

void Retention::on_commit(scheduler::Changes& changes, CommitCycle& cycle) {
  for (const auto& [set, durable] : changes.sets) note_size(*set);
  for (const model::SetId& id : changes.removed_sets) {
    oversized_.erase(id);
    cycle.follow_up([this, id] { finish_set_deletions(id.view()); });
  }
  if (cycle.transaction.has_forgotten_checkpoints)
    cycle.follow_up([this] { delete_checkpoints(); });
  next_.has_changed_repairs |= cycle.transaction.has_changed_repairs;
  note_late_endings(changes);
  if (is_scan_due()) start_scan(cycle);
}

void Retention::sweep(Transaction& transaction) {
  finish_set_deletions();
  delete_checkpoints();
  Views& views = transaction.views;
  const Result<> forgot =
      forget_offenders(views.store, transaction.batch, views.offenders, transaction.now);
  if (!forgot) spdlog::warn("cannot delete records of caught nodes: {}", forgot.error().message);
  if (const Result<> erased = erase_dead_traces(views, transaction.batch, next_trace_); !erased) {
    spdlog::warn("cannot delete the traces of deleted tasks: {}", erased.error().message);
  }
  if (const Result<> erased = erase_lapsed_keeping(transaction); !erased) {
    spdlog::warn("cannot delete the marks of past repairs: {}", erased.error().message);
  }
  if (keep_.unused_blobs_for) {
    const BlobDeletion unused({.used_before = transaction.now - *keep_.unused_blobs_for});
    queue_.send(ContinueDeletion<BlobDeletion>{queue_, gate_, unused});
  }
  // Starting again puts the tasks whose states have lapsed back in their places.
  next_.restart = scan_again_ = true;
}

/// Returns the number of retained ended tasks in excess of the limit.
std::uint64_t Retention::surplus() const {
  const std::uint64_t most = keep_.ended_tasks.value_or(UINT64_MAX);
  return ended_.kept() > most ? ended_.kept() - most : 0;
}

bool Retention::is_scan_due() const {
  if (scanning_) return false;
  if (scan_again_) return true;
  // A scan costs the same for one task as for many.
  const std::uint64_t slack =
      std::min<std::uint64_t>(keep_.ended_tasks.value_or(0) / 10, kMaxExpiredPerScan);
  // All tasks of a running set are retained, so a large one must not cause a scan in every cycle.
  return surplus() > uncounted_ + slack &&
         ended_.kept() > kept_at_empty_scan_ + kept_at_empty_scan_ / 10;
}

/// Notes the tasks that end behind the position of the scans. A running scan may pass any task.
void Retention::note_late_endings(const scheduler::Changes& changes) {
  if (!scanning_ && scanned_to_ == TaskId()) return;
  for (const auto& [task, durable] : changes.tasks) {
    if (is_final(task->status) && (scanning_ || task->id <= scanned_to_)) {
      next_.ended_late.push_back(task->id);
    }
  }
}

/// A set that alone exceeds the limit goes when it ends, so deleting states would not save it.
void Retention::note_size(const model::Set& set) {
  const std::uint64_t most = keep_.ended_tasks.value_or(UINT64_MAX);
  if (set.spec.tasks <= most || set.has_ended()) {
    oversized_.erase(set.id);
  } else if (oversized_.insert_or_assign(set.id, set.ended()).second) {
    spdlog::warn(
        "set {} has up to {} tasks, but retain_ended_tasks is {}, so it may be deleted as soon as "
        "it ends",
        set.id.to_string(), set.spec.tasks, most);
  }
}

/// Examines a bounded number of the blocked entries, in turn.
void Retention::return_unblocked(const Transaction& transaction) {
  for (std::size_t left = std::min(blocked_.size(), kMaxExpiredPerScan); left > 0; --left) {
    const ExpiryQueue::Entry entry = blocked_.front();
    blocked_.pop_front();
    if (is_deletion_blocked(transaction, entry)) {
      blocked_.push_back(entry);
    } else {
      next_.returned.push_back(entry);
    }
  }
}

void Retention::start_scan(CommitCycle& cycle) {
  const Transaction& transaction = cycle.transaction;
  scanning_ = true;
  scan_again_ = false;
  if (next_.restart) blocked_.clear();
  return_unblocked(transaction);
  if (keep_.ended_for) next_.ended_before = transaction.now - *keep_.ended_for;
  next_.surplus = surplus();
  for (const auto& [set, rows] : oversized_) next_.transient += rows;
  // A cycle that writes nothing leaves its number to the next.
  next_.commit = transaction.commit - (transaction.batch.empty() ? 1 : 0);
  kept_at_empty_scan_ = next_.surplus > 0 ? ended_.kept() : 0;  // until the scan finds something
  auto job = [this, request = std::exchange(next_, {})] {
    queue_.send(DeleteExpired{*this, expiry_.scan(request)});
  };
  // Until this cycle is durable, the store lacks its ended tasks and still has its deleted ones.
  cycle.follow_up(
      [this, job = std::move(job)]() mutable { services_.pools.quick.post(std::move(job)); });
}

void Retention::finish_scan(Transaction& transaction, const Result<ExpiryQueue::Expired>& expired) {
  scanning_ = false;
  const Result<> deleted =
      expired ? delete_expired(transaction, *expired) : std::unexpected(expired.error());
  if (!deleted) {
    next_.restart = true;
    return spdlog::warn("cannot delete expired tasks: {}", deleted.error().message);
  }
  scanned_to_ = expired->reached;
  std::erase_if(next_.ended_late, [this](const TaskId& id) { return id > scanned_to_; });
  blocked_.insert(blocked_.end(), expired->running_sets.begin(), expired->running_sets.end());
  if (expired->more || !expired->sets.empty()) scan_again_ = true;
  // The deleted tasks may have had repairs, so the next scan must count them again.
  uncounted_ = expired->tasks.empty() && expired->sets.empty() ? expired->uncounted : 0;
  if (!expired->tasks.empty() || surplus() <= uncounted_) kept_at_empty_scan_ = 0;
}

Result<> Retention::delete_expired(Transaction& transaction, const ExpiryQueue::Expired& expired) {
  for (const ExpiryQueue::Entry& entry : expired.sets) {
    if (is_deletion_blocked(transaction, entry)) {
      blocked_.push_back(entry);
      continue;
    }
    // Since the scan, the set may have been retried and have ended again.
    const model::SetPtr set = transaction.scheduler.find_set({entry.id});
    if (set && set->updated_at <= entry.ended_at) transaction.scheduler.forget_set(set->id);
    next_.returned.push_back(entry);
  }
  std::vector<EndedTask> deletable;
  for (const EndedTask& task : expired.tasks) {
    const ExpiryQueue::Entry entry{.ended_at = task.ended_at, .id = task.id.bytes};
    if (is_deletion_blocked(transaction, entry)) {
      blocked_.push_back(entry);
    } else {
      deletable.push_back(task);
    }
  }
  VCP_TRY(delete_tasks(transaction, deletable));
  return {};
}

/// Deletes the remaining tasks of deleted sets. Tasks remain if a request or a crash interrupted
/// the deletion, or if other tasks still needed them.
void Retention::finish_set_deletions(std::string_view only) {
  auto unfinished = SetDeletion::unfinished(services_.views.store, only);
  if (!unfinished) return spdlog::warn("cannot read deleted sets: {}", unfinished.error().message);
  for (SetDeletion& deletion : *unfinished) {
    queue_.send(ContinueDeletion<SetDeletion>{queue_, gate_, std::move(deletion)});
  }
}

void Retention::delete_checkpoints() {
  queue_.send(ContinueDeletion<CheckpointDeletion>{queue_, gate_, {}});
}

}  // namespace vcp::server
