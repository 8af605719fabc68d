// SPDX-License-Identifier: Apache-2.0
// Retention of ended tasks and unused blobs. A pool job scans for expired tasks in creation order,
// one batch at a time, and queues a command that deletes them. A set's tasks are kept as long as
// the set: when the set expires, it is deleted first and its tasks follow.
#include <algorithm>

#include "deletion.hpp"
#include "engine/loop.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/base/logging.hpp"

namespace vcp::server {

using model::Task;
using store::Table;

namespace {

constexpr std::size_t kMaxForgotten = 1'000;  // tasks deleted per sweep
constexpr std::size_t kMaxSwept = 10'000;     // tasks scanned per sweep

/// Returns a task's creation time, which is the first 48 bits of its version 7 UUID (RFC 9562).
Time made_at(std::string_view id) {
  return Time(Duration(static_cast<std::int64_t>(read_u64(id) >> 16)));
}

}  // namespace

/// One scan over part of the table of ended tasks.
struct Loop::Sweep {
  Time ended_before;      ///< tasks that ended by this time have expired
  std::uint64_t surplus;  ///< how many of the oldest tasks to delete regardless of age
  std::string reached;    ///< the key at which the scan resumes
  const SetRegistry& sets;
  Time set_gone;      ///< tasks created up to this time may belong to a deleted set
  bool more = false;  ///< whether the scan stopped at a limit
  std::vector<EndedTask> found = {};
  std::set<model::SetId> expired_sets = {};  ///< the sets to delete
  std::uint64_t expired_set_tasks = 0;       ///< the number of tasks in those sets

  /// Examines one task, and returns whether the scan should continue.
  bool visit(std::string_view key, std::string_view bytes) {
    const bool too_many = found.size() + expired_set_tasks < surplus;
    // A task created after the cutoff cannot have ended before it.
    if (!too_many && made_at(key) > std::max(ended_before, set_gone)) return false;
    reached = std::string(key) + '\0';
    auto task = decode_task(bytes);
    if (!task) {
      spdlog::warn("keeping an ended task that cannot be read: {}", task.error().message);
    } else if (const model::SetPtr set = set_of(*task)) {
      const bool goes = set->has_ended() && (too_many || set->updated_at <= ended_before);
      if (goes && expired_sets.insert(set->id).second) expired_set_tasks += set->submitted;
    } else if (too_many || task->spec->set || task->updated_at <= ended_before) {
      found.emplace_back(*task);
    }
    return true;
  }

  /// Returns the set that the task is retained with, or null.
  [[nodiscard]] model::SetPtr set_of(const Task& task) const {
    return task.spec->set ? sets.find(task.spec->set->set) : nullptr;
  }

  [[nodiscard]] Result<> walk(const store::Backend& backend) {
    std::size_t examined = 0;
    const std::string first = reached;
    return backend.scan(Table::finished, first, "", store::Order::ascending,
                        [&](std::string_view key, std::string_view bytes) {
                          more = ++examined > kMaxSwept || found.size() == kMaxForgotten;
                          return !more && visit(key, bytes);
                        });
  }
};

/// Returns the number of retained ended tasks in excess of the limit.
std::uint64_t Loop::surplus() const {
  const std::uint64_t most = options_.keep_ended_tasks.value_or(UINT64_MAX);
  return ended_.kept() > most ? ended_.kept() - most : 0;
}

/// Starts a sweep if one is due and none is under way.
void Loop::sweep_ended(Time now) {
  if (sweeping_ended_) return;
  // A sweep costs the same for one task as for many.
  const std::uint64_t slack =
      std::min<std::uint64_t>(options_.keep_ended_tasks.value_or(0) / 10, kMaxForgotten);
  // All tasks of a running set are retained, so avoid rescanning a large one repeatedly.
  const bool too_many =
      surplus() > slack && ended_.kept() > kept_at_empty_sweep_ + kept_at_empty_sweep_ / 10;
  if (!sweep_again_ && !too_many) return;
  sweeping_ended_ = true;
  auto sweep = std::make_unique<Sweep>(
      Sweep{.ended_before = options_.keep_ended_for ? now - *options_.keep_ended_for : Time::min(),
            .surplus = surplus(),
            .reached = swept_to_,
            .sets = services_.views.sets,
            .set_gone = set_gone_});
  sweep_again_ = false;
  // Until the last deletions are durable, the walk would find their tasks again.
  gate_.wait_for_begun([this, sweep = std::move(sweep)](const Result<>& durable) mutable {
    if (durable) walk(std::move(sweep));
  });
}

void Loop::walk(std::unique_ptr<Sweep> sweep) {
  services_.pools.quick.post([this, sweep = std::move(sweep)]() mutable {
    if (const Result<> walked = sweep->walk(backend_); !walked) {
      spdlog::warn("cannot look for expired tasks: {}", walked.error().message);
    }
    enqueue_internal([this, sweep = std::move(sweep)](Result<CommitCycle*> cycle) {
      sweeping_ended_ = false;
      if (cycle) forget(**cycle, *sweep);
    });
  });
}

/// Removes the expired sets. Their tasks are deleted afterwards.
void Loop::forget_sets(const Sweep& sweep) {
  for (const model::SetId& id : sweep.expired_sets) {
    const model::SetPtr set = scheduler_.find_set(id);
    if (!set || !set->has_ended() || scheduler_.is_awaited({id.bytes})) continue;
    scheduler_.forget_set(id);
    set_gone_ = std::max(set_gone_, set->updated_at);
    sweep_again_ = true;
    swept_to_.clear();
  }
}

void Loop::forget(CommitCycle& cycle, const Sweep& sweep) {
  // If an hourly sweep came due in the meantime, it must start from the first task.
  if (!sweep_again_) swept_to_ = sweep.reached;
  if (sweep.more) {
    sweep_again_ = true;
  } else if (sweep.found.size() < sweep.surplus) {
    swept_to_.clear();
  }
  forget_sets(sweep);
  // Tasks that others still need stay until a later sweep.
  const Result<DeletedTasks> counts = delete_tasks(cycle.transaction, sweep.found);
  if (!counts) spdlog::warn("cannot delete expired tasks: {}", counts.error().message);
  kept_at_empty_sweep_ = counts && counts->deleted > 0 ? 0 : ended_.kept();
}

/// Runs one step of the deletion per cycle. After an error, the next hourly sweep restarts it.
template <class Deletion>
void Loop::run_deletion(Deletion deletion) {
  enqueue_internal([this, deletion = std::move(deletion)](Result<CommitCycle*> cycle) mutable {
    if (!cycle) return;
    if (const Result<> stepped = deletion.step((*cycle)->transaction); !stepped) {
      spdlog::warn("cannot finish a deletion: {}", stepped.error().message);
    } else if (!deletion.done()) {
      // Waiting for the disk keeps a large deletion from piling up commits.
      (*cycle)->when_durable.emplace_back(
          [this, deletion = std::move(deletion)](const Result<>& durable) mutable {
            if (durable) run_deletion(std::move(deletion));
          });
    }
  });
}

/// Deletes the remaining tasks of deleted sets. Tasks remain if a request or a crash interrupted
/// the deletion, or if other tasks still needed them.
void Loop::finish_set_deletions(std::string_view only) {
  auto unfinished = SetDeletion::unfinished(backend_, only);
  if (!unfinished) return spdlog::warn("cannot read deleted sets: {}", unfinished.error().message);
  for (SetDeletion& deletion : *unfinished) run_deletion(std::move(deletion));
}

void Loop::sweep_blobs(Time now) {
  if (!options_.keep_unused_blobs_for) return;
  run_deletion(BlobDeletion({.used_before = now - *options_.keep_unused_blobs_for}));
}

}  // namespace vcp::server
