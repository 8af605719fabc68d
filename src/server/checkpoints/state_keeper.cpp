// SPDX-License-Identifier: Apache-2.0
#include "state_keeper.hpp"

#include <algorithm>
#include <utility>

#include "retries/attempts.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

/// New data may use the disk's reserve for this long before states make room for it.
constexpr Duration kStateCheckInterval{1'000};

constexpr int kMaxStatesDroppedPerCycle = 1'000;

}  // namespace

Result<> StateKeeper::load(RecoveredState& /*stored*/) {
  std::vector<std::pair<TaskId, ResumableState>> states;
  const auto add = [&](std::string_view /*key*/, std::string_view bytes) {
    if (const Result<ResumableRecord> record = decode_resumable(bytes)) {
      states.emplace_back(record->task, summary_of(*record, bytes.size()));
      next_check_ = services_.clock.steady();
    } else {
      spdlog::warn("a task cannot be resumed: {}", record.error().message);
    }
    return true;
  };
  Views& views = services_.views;
  VCP_TRY(views.store.scan(store::Table::meta, kResumableKeys, kResumableKeysEnd,
                           store::Order::ascending, add));
  for (auto& [id, state] : states) {
    const model::TaskPtr task = views.tasks.find(id).value_or(nullptr);
    if (task) state.chains = chains_of(views, *task);
    views.resumable.add(id, std::move(state));
  }
  return {};
}

void StateKeeper::on_commit(scheduler::Changes& changes, CommitCycle& cycle) {
  for (const auto& [task, durable] : changes.tasks) {
    if (task->stretches && task->stretches->resumable) keep(cycle.transaction, *task);
  }
  if (next_check_ && *next_check_ <= services_.clock.steady()) drop_surplus(cycle.transaction);
}

ResumableState StateKeeper::summary_of(const ResumableRecord& record,
                                       std::size_t record_bytes) const {
  ResumableState state{.owner = record.owner,
                       .expires_at = record.ended_at + limits_.time,
                       .gas = record.progress.verified.gas(),
                       .bytes = record_bytes,
                       .files = record.files()};
  for (const StoredFile& file : state.files) state.bytes += file.size;
  return state;
}

/// Moves the progress out of a task that has just ended, and stores it if the limits allow.
void StateKeeper::keep(Transaction& transaction, model::Task& task) {
  model::Stretches rest = *task.stretches;
  const ResumableRecord record{.task = task.id,
                               .owner = task.spec->owner,
                               .ended_at = task.updated_at,
                               .progress = *std::exchange(rest.resumable, nullptr)};
  task.stretches = std::move(rest);
  const std::string bytes = encode(record);
  ResumableState state = summary_of(record, bytes.size());
  if (limits_.bytes == 0 || limits_.time == Duration::zero()) return;
  if (state.bytes > limits_.bytes) {
    spdlog::warn(
        "task {} cannot be resumed, because its state of {} bytes exceeds retain_states_mb",
        task.id.to_string(), state.bytes);
    return;
  }
  transaction.batch.put(store::Table::meta, resumable_key(task.id), bytes);
  for (const auto& [digest, size] : state.files) {
    services_.contents.refer(transaction.batch, transaction.commit, digest, size);
  }
  state.chains = chains_of(services_.views, task);
  services_.views.resumable.add(task.id, std::move(state));
  next_check_ = services_.clock.steady();
}

void StateKeeper::drop_surplus(Transaction& transaction) {
  const ResumableStates& states = services_.views.resumable;
  const std::uint64_t lacking = std::min(services_.contents.take_shortfall(), states.bytes());
  const std::uint64_t allowed = std::min(limits_.bytes, states.bytes() - lacking);
  for (int i = 0; i < kMaxStatesDroppedPerCycle; ++i) {
    std::optional<TaskId> task = states.find_expired(transaction.now);
    if (!task && states.bytes() > allowed) {
      task = states.find_most_expendable();
      spdlog::info("task {} can no longer be resumed, because {}", task.value().to_string(),
                   lacking > 0 ? "the disk is full" : "the kept states exceed retain_states_mb");
    }
    if (!task) break;
    drop_resumable_state(transaction, *task);
  }
  services_.contents.set_reclaimable(states.bytes());
  next_check_.reset();
  if (states.bytes() > 0) next_check_ = services_.clock.steady() + kStateCheckInterval;
}

void drop_resumable_state(Transaction& transaction, const TaskId& task) {
  const std::optional<ResumableState> state = transaction.views.resumable.take(task);
  if (!state) return;
  transaction.batch.erase(store::Table::meta, resumable_key(task));
  for (const auto& [digest, size] : state->files) {
    if (transaction.services.contents.release(transaction.batch, transaction.commit, digest).last) {
      transaction.unreferenced.push_back(digest);
    }
  }
}

}  // namespace vcp::server
