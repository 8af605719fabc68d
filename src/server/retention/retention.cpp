// SPDX-License-Identifier: Apache-2.0
#include "retention.hpp"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "deletion.hpp"
#include "records/keys.hpp"
#include "records/read_table.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using model::Task;
using store::Table;

namespace {

constexpr std::size_t kMaxDeletedPerScan = 1'000;
constexpr std::size_t kMaxExaminedPerScan = 10'000;

/// Returns a task's creation time, which is the first 48 bits of its version 7 UUID (RFC 9562).
Time made_at(std::string_view id) {
  return Time(Duration(static_cast<std::int64_t>(read_u64(id) >> 16)));
}

/// Returns when the oldest stored task was made, or `now` if there is none.
Result<Time> oldest_task_time(const store::Backend& backend, Time now) {
  Time oldest = now;
  const auto note_first = [&oldest](std::string_view id, std::string_view) {
    oldest = std::min(oldest, made_at(id));
    return false;
  };
  // In this order, a task that ends meanwhile is not missed.
  for (const Table table : {Table::active, Table::finished}) {
    VCP_TRY(backend.scan(table, "", "", store::Order::ascending, note_first));
  }
  return oldest;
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
  // This covers tasks that are not durable yet, and a clock that was set back.
  constexpr Duration kMargin = std::chrono::days(1);
  std::vector<model::Node> gone;
  VCP_TRY(read_table(backend, Table::meta, decode_node, gone, kOffenderKeys, kOffenderKeysEnd));
  if (gone.empty()) return {};
  VCP_TRY_ASSIGN(const Time oldest, oldest_task_time(backend, now));
  std::ranges::sort(gone, std::ranges::greater(), [](const model::Node& node) {
    return node.is_on_probation() ? node.offences() : 0;
  });
  std::set<std::optional<TokenId>> kept_for;
  for (const model::Node& node : gone) {
    const bool is_worst = kept_for.insert(node.registration.credential()).second;
    if (is_worst || !node.registration.ephemeral) continue;
    if (std::max(node.last_seen, node.caught_at) + kMargin >= oldest) continue;
    batch.erase(Table::meta, offender_key(node));
    offenders.forget(node);
  }
  return {};
}

/// One scan over part of the table of ended tasks.
struct Retention::Scan {
  Time ended_before;      ///< tasks that ended by this time have expired
  std::uint64_t surplus;  ///< how many of the oldest tasks to delete regardless of age
  std::string reached;    ///< the key at which the scan resumes
  const SetRegistry& sets;
  Time last_expired_set;  ///< tasks created up to this time may belong to a deleted set
  bool more = false;      ///< whether the scan stopped at a limit
  std::vector<EndedTask> found = {};
  std::set<model::SetId> expired_sets = {};  ///< the sets to delete
  std::uint64_t expired_set_tasks = 0;       ///< the number of tasks in those sets

  /// Examines one task, and returns whether the scan should continue.
  bool visit(std::string_view key, std::string_view bytes) {
    const bool too_many = found.size() + expired_set_tasks < surplus;
    // A task created after the cutoff cannot have ended before it.
    if (!too_many && made_at(key) > std::max(ended_before, last_expired_set)) return false;
    reached = std::string(key) + '\0';
    auto task = decode_task(bytes);
    if (!task) {
      spdlog::warn("keeping an ended task that cannot be read: {}", task.error().message);
    } else if (const model::SetPtr set = set_of(*task)) {
      const bool expired = set->has_ended() && (too_many || set->updated_at <= ended_before);
      if (expired && expired_sets.insert(set->id).second) expired_set_tasks += set->submitted;
    } else if (too_many || task->spec->set || task->updated_at <= ended_before) {
      found.emplace_back(*task);
    }
    return true;
  }

  /// Returns the set that the task is retained with, or null.
  [[nodiscard]] model::SetPtr set_of(const Task& task) const {
    return task.spec->set ? sets.find(task.spec->set->set) : nullptr;
  }

  [[nodiscard]] Result<> run(const store::Backend& backend) {
    std::size_t examined = 0;
    const std::string first = reached;
    return backend.scan(Table::finished, first, "", store::Order::ascending,
                        [&](std::string_view key, std::string_view bytes) {
                          more = ++examined > kMaxExaminedPerScan ||
                                 found.size() == kMaxDeletedPerScan;
                          return !more && visit(key, bytes);
                        });
  }
};

struct Retention::DeleteExpired {
  Retention& retention;
  Scan scan;

  void run(Transaction& transaction) const { retention.delete_expired(transaction, scan); }
};

void Retention::on_commit(scheduler::Changes& changes, CommitCycle& cycle) {
  for (const model::SetId& id : changes.removed_sets) {
    cycle.follow_up([this, id] { finish_set_deletions(id.view()); });
  }
  if (cycle.transaction.has_forgotten_checkpoints)
    cycle.follow_up([this] { delete_checkpoints(); });
  if (is_scan_due()) start_scan(cycle);
}

void Retention::sweep(Transaction& transaction) {
  finish_set_deletions();
  delete_checkpoints();
  Views& views = transaction.views;
  const Result<> forgot =
      forget_offenders(views.store, transaction.batch, views.offenders, transaction.now);
  if (!forgot) spdlog::warn("cannot delete records of caught nodes: {}", forgot.error().message);
  if (keep_.unused_blobs_for) {
    const BlobDeletion unused({.used_before = transaction.now - *keep_.unused_blobs_for});
    queue_.send(ContinueDeletion<BlobDeletion>{queue_, gate_, unused});
  }
  restart_scan();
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
      std::min<std::uint64_t>(keep_.ended_tasks.value_or(0) / 10, kMaxDeletedPerScan);
  // All tasks of a running set are retained, so avoid rescanning a large one repeatedly.
  return surplus() > slack && ended_.kept() > kept_at_empty_scan_ + kept_at_empty_scan_ / 10;
}

void Retention::start_scan(CommitCycle& cycle) {
  scanning_ = true;
  scan_again_ = false;
  Scan scan{
      .ended_before = keep_.ended_for ? cycle.transaction.now - *keep_.ended_for : Time::min(),
      .surplus = surplus(),
      .reached = scanned_to_,
      .sets = services_.views.sets,
      .last_expired_set = last_expired_set_};
  auto job = [this, scan = std::move(scan)]() mutable {
    if (const Result<> scanned = scan.run(services_.views.store); !scanned) {
      spdlog::warn("cannot look for expired tasks: {}", scanned.error().message);
    }
    queue_.send(DeleteExpired{*this, std::move(scan)});
  };
  // Until the last deletions are durable, the scan would find their tasks again.
  cycle.follow_up(
      [this, job = std::move(job)]() mutable { services_.pools.quick.post(std::move(job)); });
}

/// Requests another scan, starting from the first task.
void Retention::restart_scan() {
  scan_again_ = true;
  scanned_to_.clear();
}

void Retention::delete_expired(Transaction& transaction, const Scan& scan) {
  scanning_ = false;
  if (!scan_again_) scanned_to_ = scan.reached;  // unless the scan was restarted in the meantime
  if (scan.more) {
    scan_again_ = true;
  } else if (scan.found.size() < scan.surplus) {
    scanned_to_.clear();
  }
  for (const model::SetId& id : scan.expired_sets) {
    const model::SetPtr set = transaction.scheduler.find_set(id);
    if (!set || !set->has_ended() || transaction.scheduler.is_awaited({id.bytes})) continue;
    transaction.scheduler.forget_set(id);
    last_expired_set_ = std::max(last_expired_set_, set->updated_at);
    restart_scan();  // to delete the set's tasks
  }
  // Tasks that others still need are kept until a later scan.
  const Result<DeletedTasks> counts = delete_tasks(transaction, scan.found);
  if (!counts) spdlog::warn("cannot delete expired tasks: {}", counts.error().message);
  kept_at_empty_scan_ = counts && counts->deleted > 0 ? 0 : ended_.kept();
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
