// SPDX-License-Identifier: Apache-2.0
#include "recovery.hpp"

#include <algorithm>
#include <unordered_set>
#include <utility>

#include "records/keys.hpp"
#include "records/read_table.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using store::Table;

namespace {

constexpr std::size_t kLongDescription = 4'096;

constexpr std::string_view kEpochKey = "epoch";
constexpr std::string_view kEndedKey = "ended";

Result<> read_counters(const store::Backend& backend, RecoveredState& stored) {
  VCP_TRY_ASSIGN(stored.last_epoch, stored_epoch(backend));
  VCP_TRY_ASSIGN(const auto ended, backend.get(Table::meta, kEndedKey));
  if (ended) {
    VCP_TRY_ASSIGN(stored.ended, decode_counts(*ended));
  }
  return {};
}

Result<> read_last_ended(const store::Backend& backend, RecoveredState& stored) {
  return backend.scan(Table::finished, "", "", store::Order::descending,
                      [&stored](std::string_view key, std::string_view) {
                        TaskId id;
                        if (key.size() == id.bytes.size()) {
                          std::ranges::copy(key, id.bytes.begin());
                          stored.last_ended = id;
                        }
                        return false;
                      });
}

Result<TaskId> decode_task_id(std::string_view bytes) {
  TaskId id;
  if (bytes.size() != id.bytes.size()) return fail(Code::corrupt, "a stored id is damaged");
  std::ranges::copy(bytes, id.bytes.begin());
  return id;
}

Result<Module> decode_module_for_catalog(std::string_view bytes) {
  VCP_TRY_ASSIGN(Module module, decode_module(bytes));
  return in_memory(std::move(module));
}

/// Tells the scheduler which predecessors of active tasks failed or were cancelled. It may not have
/// processed all their dependents before the last shutdown.
Result<> restore_failures(scheduler::Scheduler& scheduler, const RecoveredState& stored,
                          const TaskStore& tasks) {
  std::unordered_set<model::WorkId> known;
  for (const auto& task : stored.active) {
    if (task->spec->after->on_failure == model::AfterFailure::run) continue;
    for (const model::WorkId& before : task->spec->after->work) {
      if (!known.insert(before).second) continue;
      VCP_TRY_ASSIGN(const model::TaskPtr ended, tasks.find(TaskId{before.bytes}));
      const bool has_failed =
          ended && is_final(ended->status) && ended->status != model::TaskStatus::completed;
      if (has_failed) scheduler.restore_failure(ended->id);
    }
  }
  return {};
}

}  // namespace

Result<RecoveredState> recover_state(const store::Backend& backend) {
  RecoveredState stored;
  VCP_TRY(read_table(backend, Table::nodes, decode_node, stored.nodes));
  VCP_TRY(read_table(backend, Table::meta, decode_node, stored.removed_offenders, kOffenderKeys,
                     kOffenderKeysEnd));
  VCP_TRY(read_table(backend, Table::meta, decode_task_id, stored.refuted, kRefutedKeys,
                     kRefutedKeysEnd));
  VCP_TRY(read_table(backend, Table::sets, decode_set, stored.sets));
  VCP_TRY(read_table(backend, Table::active, decode_task, stored.active));
  VCP_TRY(read_table(backend, Table::tokens, decode_token, stored.tokens));
  VCP_TRY(read_table(backend, Table::meta, decode_invitation, stored.invitations, kInvitationKeys,
                     kInvitationKeysEnd));
  VCP_TRY(read_table(backend, Table::modules, decode_module_for_catalog, stored.modules));
  VCP_TRY(read_table(backend, Table::blobs, decode_blob, stored.blobs));
  VCP_TRY(read_table(backend, Table::circuits, decode_circuit, stored.circuits));
  VCP_TRY(read_counters(backend, stored));
  VCP_TRY(read_last_ended(backend, stored));
  return stored;
}

Result<> restore_scheduler(scheduler::Scheduler& scheduler, const RecoveredState& stored,
                           const TaskStore& tasks) {
  for (const auto& node : stored.nodes) scheduler.restore(node);
  for (const auto& node : stored.removed_offenders) scheduler.restore_offender(*node);
  for (const auto& set : stored.sets) scheduler.restore(set);
  for (const auto& task : stored.active) scheduler.restore(task);
  if (stored.last_epoch) scheduler.restore_epoch(*stored.last_epoch);
  if (stored.last_ended) scheduler.restore_last_id(*stored.last_ended);
  return restore_failures(scheduler, stored, tasks);
}

Result<Time> time_before_all_tasks(const store::Backend& backend, Time now) {
  // This covers tasks that are not durable yet, and a clock that was set back.
  constexpr Duration kMargin = std::chrono::days(1);
  Time oldest = now;
  const auto note_first = [&oldest](std::string_view id, std::string_view) {
    oldest = std::min(oldest, made_at(id));
    return false;
  };
  // In this order, a task that ends meanwhile is not missed.
  for (const Table table : {Table::active, Table::finished}) {
    VCP_TRY(backend.scan(table, "", "", store::Order::ascending, note_first));
  }
  return oldest - kMargin;
}

Module in_memory(Module module) {
  if (module.description.size() > kLongDescription) std::string().swap(module.description);
  return module;
}

Result<std::optional<Epoch>> stored_epoch(const store::Backend& backend) {
  VCP_TRY_ASSIGN(const auto epoch, backend.get(Table::meta, kEpochKey));
  if (!epoch) return std::nullopt;
  if (epoch->size() != sizeof(Epoch)) {
    return fail(Code::corrupt, "the stored epoch counter is damaged");
  }
  return Epoch{read_u64(*epoch)};
}

void put_epoch(store::Batch& batch, Epoch last) {
  std::string bytes;
  append_u64(bytes, std::to_underlying(last));
  batch.put(Table::meta, kEpochKey, bytes);
}

void put_ended(store::Batch& batch, const EndedCounts& counts) {
  batch.put(Table::meta, kEndedKey, encode(counts));
}

}  // namespace vcp::server
