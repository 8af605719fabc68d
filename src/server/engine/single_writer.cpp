// SPDX-License-Identifier: Apache-2.0
#include "single_writer.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "state/recovery.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

constexpr Duration kSweepInterval = std::chrono::hours(1);

/// Estimates how many bytes the consumers will add to the batch, so that it grows only once.
std::size_t expected_bytes(const scheduler::Changes& changes) {
  constexpr std::size_t kPerActiveTask = 384;   // a small task and its event
  constexpr std::size_t kPerEndedTask = 2'048;  // also its receipt and index entries
  std::size_t bytes = 0;
  for (const scheduler::TaskChange& change : changes.tasks) {
    bytes += is_final(change.record->status) ? kPerEndedTask : kPerActiveTask;
  }
  return bytes;
}

}  // namespace

SingleWriter::SingleWriter(Services& services, asio::io_context& io, store::Backend& backend,
                           std::uint64_t last_commit, const Options& options)
    : services_(services),
      backend_(backend),
      stepped_(options.stepped),
      queue_(io, options.max_queued_commands,
             [this](std::vector<Step> steps) { run_cycle(std::move(steps)); }),
      gate_(io, last_commit),
      scheduler_(services.views.settings, services.random),
      clock_(services.clock),
      timer_(io, queue_),
      ids_(services.random),
      last_commit_(last_commit),
      committer_(std::in_place, backend, options.committed,
                 options.stepped ? store::Committer::Writes::when_stepped
                                 : store::Committer::Writes::on_a_thread) {}

// --- The commit cycle

void SingleWriter::run_cycle(std::vector<Step> steps) {
  if (const auto failure = gate_.failure()) return refuse(steps, *failure);
  VCP_CHECK(committer_.has_value());
  const std::uint64_t number = last_commit_ + 1;
  store::Batch batch;
  CommitCycle cycle{.transaction = {scheduler_, services_.clock.now(), number, batch, ids_,
                                    services_, consumers_}};
  gate_.begin(number);

  follow_clock(cycle.transaction);
  for (Consumer* consumer : consumers_) consumer->before_commands(cycle.transaction);
  decide(steps, cycle);
  consume_changes(cycle);
  commit(std::move(batch));
  gate_.wait(last_commit_, std::move(cycle.when_durable));
  set_timer();
}

void SingleWriter::follow_clock(Transaction& transaction) {
  const std::optional<Duration> jump = clock_.follow(transaction.now);
  scheduler_.set_clock_ahead(clock_.ahead());
  if (!jump) return;
  for (Consumer* consumer : consumers_) consumer->on_clock_set(transaction, *jump);
}

/// Fires the scheduler's timers, runs the steps, places tasks, and renders the responses.
void SingleWriter::decide(std::vector<Step>& steps, CommitCycle& cycle) {
  const Time now = cycle.transaction.now;
  cycle.after_placement.reserve(steps.size());
  cycle.when_durable.reserve(steps.size() + 1);
  scheduler_.advance(now);
  for (Step& step : steps) step(&cycle);
  for (const model::TaskPtr& segment : scheduler_.continue_runs(now)) {
    cycle.transaction.record_new(*segment);
  }
  if (closing_ && closing_.exchange(false)) {
    for (Consumer* consumer : consumers_) consumer->close(cycle);
  }
  scheduler_.place(now);
  for (auto& pending : cycle.after_placement) pending.response = pending.render();
}

/// Shows the scheduler's changes to the consumers, and orders the callbacks in `when_durable`.
void SingleWriter::consume_changes(CommitCycle& cycle) {
  auto& callbacks = cycle.when_durable;
  const auto command_responses = std::ssize(callbacks);
  if (const Time steady = clock_.to_steady(cycle.transaction.now); steady >= next_sweep_) {
    next_sweep_ = steady + kSweepInterval;
    for (Consumer* consumer : consumers_) consumer->sweep(cycle.transaction);
  }
  scheduler::Changes changes = scheduler_.take_changes(cycle.transaction.commit);
  cycle.transaction.batch.reserve(expected_bytes(changes));
  for (Consumer* consumer : consumers_) consumer->on_commit(changes, cycle);

  // Deliver leases and task completions first, because their recipients are idle until then.
  std::ranges::rotate(callbacks, callbacks.begin() + command_responses);
  std::ranges::move(cycle.follow_ups, std::back_inserter(callbacks));
}

void SingleWriter::commit(store::Batch batch) {
  if (batch.empty()) return gate_.abandon();
  const std::uint64_t number = ++last_commit_;
  committer_->commit(number, std::move(batch), [this, number](const Result<>& outcome) {
    gate_.reached(number, outcome);
    if (!outcome) queue_.wake();  // to roll back the lost changes and notify waiters
  });
}

/// Sets the timer for the earliest deadline of the scheduler and the consumers.
void SingleWriter::set_timer() {
  wakes_at_ = scheduler_.next_event();
  if (wakes_at_) wakes_at_ = clock_.to_steady(*wakes_at_);
  for (const Consumer* consumer : consumers_) {
    const std::optional<Time> due = consumer->next_wake();
    if (due && (!wakes_at_ || *due < *wakes_at_)) wakes_at_ = due;
  }
  if (stepped_) return;
  if (!wakes_at_) return timer_.cancel();
  timer_.set(*wakes_at_ - services_.clock.steady());
}

// --- Starting and stopping

Result<> SingleWriter::load(std::span<Consumer* const> consumers) {
  consumers_ = consumers;
  VCP_TRY_ASSIGN(RecoveredState stored, recover_state(backend_));
  for (const Token& token : stored.tokens) ids_.continue_after(token.id);
  for (Consumer* consumer : consumers_) VCP_TRY(consumer->load(stored));
  return restore_scheduler(scheduler_, stored, services_.views.tasks);
}

void SingleWriter::start() {
  scheduler_.start(services_.clock.now());
  next_sweep_ = services_.clock.steady() + kSweepInterval;
  const scheduler::Changes changes = scheduler_.take_changes(last_commit_);
  for (Consumer* consumer : consumers_) consumer->start(changes);
  queue_.wake();
}

void SingleWriter::close() {
  closing_ = true;
  queue_.wake();
}

void SingleWriter::discard_waits() {
  VCP_CHECK(!committer_.has_value());
  for (Consumer* consumer : consumers_) consumer->discard_waits();
  queue_.discard_steps();
  gate_.discard_waits();
}

// --- After a failed commit

/// Runs instead of a cycle, and fails all steps and waits.
void SingleWriter::refuse(std::vector<Step>& steps, const Error& failure) {
  if (!std::exchange(rolled_back_, true)) roll_back(failure);
  for (Step& step : steps) step(std::unexpected(failure));
  for (Consumer* consumer : consumers_) consumer->on_failure(failure);
}

/// Resets the views to the state on disk, so that reads can continue without the writer.
void SingleWriter::roll_back(const Error& failure) {
  if (!backend_.outage()) {
    spdlog::error("writes are disabled until the server is restarted: {}", failure.message);
  }
  if (Result<RecoveredState> stored = recover_state(backend_)) {
    for (Consumer* consumer : consumers_) consumer->roll_back(*stored);
  } else {
    spdlog::error("the store can no longer be read: {}", stored.error().message);
  }
  gate_.roll_back();
}

}  // namespace vcp::server
