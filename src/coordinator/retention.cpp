// SPDX-License-Identifier: Apache-2.0
// Which ended tasks and unused blobs are kept. Tasks that go are looked for on the pool, a batch at
// a time in the order of their making, and come back as a command. The tasks of a set are kept as
// long as the set: when it is old enough it goes first, and then they do.
#include <algorithm>

#include "loop.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/coordinator/deletion.hpp"

namespace vcp::coordinator {

using mesh::Task;
using store::Table;

namespace {

constexpr std::size_t kMaxForgotten = 1'000;  // in one sweep
constexpr std::size_t kMaxSwept = 10'000;     // in one sweep

/// When the task with this id was made: the first 48 bits of a UUID of version 7 (RFC 9562).
Time made_at(std::string_view id) {
  return Time(Duration(static_cast<std::int64_t>(read_u64(id) >> 16)));
}

}  // namespace

/// One walk over a part of the table of ended tasks.
struct Loop::Sweep {
  Time ended_before;      ///< those go
  std::uint64_t surplus;  ///< and so many of the oldest, whatever their age
  std::string reached;    ///< where to go on
  const SetRegistry& sets;
  Time set_gone;      ///< tasks made until then may be of a set that is not kept any more
  bool more = false;  ///< there may be others beyond
  std::vector<EndedTask> found = {};
  std::set<mesh::SetId> over = {};  ///< sets that are to go
  std::uint64_t of_those = 0;       ///< tasks

  /// Whether to walk on.
  bool visit(std::string_view key, std::string_view bytes) {
    const bool too_many = found.size() + of_those < surplus;
    // What was made later cannot have ended before.
    if (!too_many && made_at(key) > std::max(ended_before, set_gone)) return false;
    reached = std::string(key) + '\0';
    auto task = decode_task(bytes);
    if (!task) {
      spdlog::warn("keeping an ended task that cannot be read: {}", task.error().message);
    } else if (const mesh::SetPtr set = set_of(*task)) {
      const bool goes = set->has_ended() && (too_many || set->updated_at <= ended_before);
      if (goes && over.insert(set->id).second) of_those += set->submitted;
    } else if (too_many || task->spec->set || task->updated_at <= ended_before) {
      found.emplace_back(*task);
    }
    return true;
  }

  /// The set that it is kept with.
  [[nodiscard]] mesh::SetPtr set_of(const Task& task) const {
    return task.spec->set ? sets.find(task.spec->set->set) : nullptr;
  }

  [[nodiscard]] Result<> walk(const store::Backend& backend) {
    std::size_t looks = 0;
    const std::string first = reached;
    return backend.scan(Table::finished, first, "", store::Order::ascending,
                        [&](std::string_view key, std::string_view bytes) {
                          more = ++looks > kMaxSwept || found.size() == kMaxForgotten;
                          return !more && visit(key, bytes);
                        });
  }
};

/// So many more ended tasks are kept than should be.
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
  // While a large set runs, all of its tasks are kept, and looked at in vain.
  const bool too_many = surplus() > slack && ended_.kept() > swept_in_vain_ + swept_in_vain_ / 10;
  if (!sweep_again_ && !too_many) return;
  sweeping_ended_ = true;
  auto sweep = std::make_unique<Sweep>(
      Sweep{.ended_before = options_.keep_ended_for ? now - *options_.keep_ended_for : Time::min(),
            .surplus = surplus(),
            .reached = swept_to_,
            .sets = parts_.views.sets,
            .set_gone = set_gone_});
  sweep_again_ = false;
  // Until the last deletions are durable, the walk would find their tasks again.
  gate_.wait_for_begun([this, sweep = std::move(sweep)](const Result<>& durable) mutable {
    if (durable) walk(std::move(sweep));
  });
}

void Loop::walk(std::unique_ptr<Sweep> sweep) {
  parts_.pools.quick.post([this, sweep = std::move(sweep)]() mutable {
    if (const Result<> walked = sweep->walk(backend_); !walked) {
      spdlog::warn("cannot look for expired tasks: {}", walked.error().message);
    }
    enqueue([this, sweep = std::move(sweep)](Result<Turn*> turn) {
      sweeping_ended_ = false;
      if (turn) forget(**turn, *sweep);
    });
  });
}

/// Their tasks go with the next sweep.
void Loop::forget_sets(const Sweep& sweep) {
  for (const mesh::SetId& id : sweep.over) {
    const mesh::SetPtr set = core_.find_set(id);
    if (!set || !set->has_ended() || core_.is_awaited({id.bytes})) continue;
    core_.forget_set(id);
    set_gone_ = std::max(set_gone_, set->updated_at);
    sweep_again_ = true;
    swept_to_.clear();
  }
}

void Loop::forget(Turn& turn, const Sweep& sweep) {
  // An hourly sweep that came due meanwhile begins at the first task.
  if (!sweep_again_) swept_to_ = sweep.reached;
  if (sweep.more) {
    sweep_again_ = true;
  } else if (sweep.found.size() < sweep.surplus) {
    swept_to_.clear();
  }
  forget_sets(sweep);
  // Tasks that others still need stay until a later sweep.
  const Result<DeletedTasks> counts = delete_tasks(turn.writer, sweep.found);
  if (!counts) spdlog::warn("cannot delete expired tasks: {}", counts.error().message);
  swept_in_vain_ = counts && counts->deleted > 0 ? 0 : ended_.kept();
}

/// Takes one step in each turn. After an error, the next hourly sweep starts again.
template <class Deletion>
void Loop::run_deletion(Deletion deletion) {
  enqueue([this, deletion = std::move(deletion)](Result<Turn*> turn) mutable {
    if (!turn) return;
    if (const Result<> stepped = deletion.step((*turn)->writer); !stepped) {
      spdlog::warn("cannot finish a deletion: {}", stepped.error().message);
    } else if (!deletion.done()) {
      // Waiting for the disk keeps a large deletion from piling up commits.
      (*turn)->when_durable.emplace_back(
          [this, deletion = std::move(deletion)](const Result<>& durable) mutable {
            if (durable) run_deletion(std::move(deletion));
          });
    }
  });
}

/// Deletes the tasks of deleted sets that a request or a crash left behind, or that were needed.
void Loop::finish_set_deletions(std::string_view only) {
  auto unfinished = SetDeletion::unfinished(backend_, only);
  if (!unfinished) return spdlog::warn("cannot read deleted sets: {}", unfinished.error().message);
  for (SetDeletion& deletion : *unfinished) run_deletion(std::move(deletion));
}

void Loop::sweep_blobs(Time now) {
  if (!options_.keep_unused_blobs_for) return;
  run_deletion(BlobDeletion({.used_before = now - *options_.keep_unused_blobs_for}));
}

}  // namespace vcp::coordinator
