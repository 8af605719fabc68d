// SPDX-License-Identifier: Apache-2.0
#include "loop.hpp"

#include <algorithm>
#include <ranges>
#include <unordered_set>

#include "content/recount.hpp"
#include "recovery.hpp"
#include "tasks/reuse.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using model::Task;
using model::TaskPtr;
using store::Table;

namespace {

constexpr Duration kSweepInterval{60 * 60 * 1000};

/// The wall clock counts as adjusted if it moves at least this much relative to the steady clock.
constexpr Duration kMinClockJump{1'000};

/// Typical batch bytes for a small task with its event, and for an ended task with its receipt.
constexpr std::size_t kUsualBytesPerTask = 384;
constexpr std::size_t kUsualBytesPerEndedTask = 2'048;

void put_task(store::Batch& batch, Table table, const Task& task) {
  batch.put(table, task.id.view(), [&task](std::string& out) { append_task(out, task); });
}

Event event_of(scheduler::Transition& transition) {
  Event event{.at = transition.at, .subject = {}};
  if (const auto* task = std::get_if<scheduler::Transition::OfTask>(&transition.subject)) {
    event.subject = Event::OfTask{task->task, task->status, task->spec->owner};
  } else {
    auto& node = std::get<scheduler::Transition::OfNode>(transition.subject);
    event.subject = Event::OfNode{std::move(node.node), node.status};
  }
  return event;
}

}  // namespace

Loop::Loop(Services& services, asio::io_context& io, store::Backend& backend, Options options,
           const Observer& observer, std::uint64_t last_commit)
    : services_(services),
      io_(io),
      backend_(backend),
      options_(std::move(options)),
      gate_(io, last_commit),
      scheduler_(options_.mesh, services.random),
      first_ahead_(services.clock.now() - services.clock.steady()),
      ids_(services.random),
      last_commit_(last_commit),
      idempotency_store_(backend, gate_, services.clock, options_.keep_responses),
      timer_(io.get_executor()),
      committer_(backend, observer.committed,
                 options_.stepped ? store::Committer::Writes::when_stepped
                                  : store::Committer::Writes::on_a_thread) {}

// --- Recovery

Result<> Loop::load() {
  VCP_TRY_ASSIGN(RecoveredState stored, recover_state(backend_));
  for (const auto& node : stored.nodes) scheduler_.restore(node);
  for (const auto& set : stored.sets) scheduler_.restore(set);
  for (const auto& task : stored.active) scheduler_.restore(task);
  if (stored.last_epoch) scheduler_.restore_epoch(*stored.last_epoch);
  VCP_TRY(services_.views.events.load(backend_));
  VCP_TRY(services_.receipts.load());
  if (stored.last_ended) scheduler_.restore_last_id(*stored.last_ended);
  for (const Token& token : stored.tokens) ids_.continue_after(token.id);
  VCP_TRY(recount_usage(backend_, services_.clock.now()));
  VCP_TRY(services_.views.usage.load());
  ended_ = stored.ended;
  services_.views.nodes.assign({stored.nodes.begin(), stored.nodes.end()});
  services_.views.tasks.assign({stored.active.begin(), stored.active.end()});
  services_.views.sets.assign({stored.sets.begin(), stored.sets.end()});
  services_.views.tokens.assign(std::move(stored.tokens));
  services_.views.modules.assign(std::move(stored.modules));
  services_.views.blobs.assign(std::move(stored.blobs));
  services_.views.circuits.assign(std::move(stored.circuits));
  return restore_failures(stored.active);
}

/// Tells the core which predecessors of active tasks failed or were cancelled. The core may not
/// have processed all their dependents before the last shutdown.
Result<> Loop::restore_failures(const std::vector<std::shared_ptr<model::Task>>& active) {
  std::unordered_set<model::WorkId> known;
  for (const auto& task : active) {
    if (task->spec->after->on_failure == model::AfterFailure::run) continue;
    for (const model::WorkId& before : task->spec->after->work) {
      if (!known.insert(before).second) continue;
      VCP_TRY_ASSIGN(const TaskPtr ended, services_.views.tasks.find(TaskId{before.bytes}));
      const bool has_failed =
          ended && is_final(ended->status) && ended->status != model::TaskStatus::completed;
      if (has_failed) scheduler_.restore_failure(ended->id);
    }
  }
  return {};
}

void Loop::start() {
  const Time now = services_.clock.now();
  scheduler_.start(now);
  next_sweep_ = steady() + kSweepInterval;
  const scheduler::Changes changes = scheduler_.take_changes(last_commit_);
  services_.views.nodes.apply(changes.nodes, changes.removed_nodes);
  services_.views.tasks.apply(changes.tasks, last_commit_);
  services_.views.sets.apply(changes.sets, changes.removed_sets);
  for (const TaskPtr& task : changes.to_verify) verify(task);
  for (const TaskPtr& task : changes.to_begin) begin(task);
  publish({scheduler_.counts(), ended_});
  finish_set_deletions();
  wake();
}

// --- The queue

void Loop::enqueue(Step step) {
  {
    const std::lock_guard lock(queue_mutex_);
    if (queue_.size() < options_.max_queued_commands) {
      queue_.push_back(std::move(step));
      if (std::exchange(scheduled_, true)) return;
      asio::post(io_, [this] { run(); });
      return;
    }
  }
  asio::post(io_, [step = std::move(step)]() mutable {
    step(fail(Code::unavailable, "the server is busy; try again soon"));
  });
}

void Loop::enqueue_internal(Step step) {
  const std::lock_guard lock(queue_mutex_);
  queue_.push_back(std::move(step));
  if (!std::exchange(scheduled_, true)) asio::post(io_, [this] { run(); });
}

std::size_t Loop::queued() const {
  const std::lock_guard lock(queue_mutex_);
  return queue_.size();
}

void Loop::wake() {
  const std::lock_guard lock(queue_mutex_);
  woken_ = true;
  if (!std::exchange(scheduled_, true)) asio::post(io_, [this] { run(); });
}

/// Runs one cycle. `scheduled_` stays set throughout, so two cycles never run concurrently.
void Loop::run() {
  std::vector<Step> steps;
  {
    const std::lock_guard lock(queue_mutex_);
    steps.swap(queue_);
    queue_.reserve(steps.size());
    woken_ = false;
  }
  run_cycle(std::move(steps));
  const std::lock_guard lock(queue_mutex_);
  scheduled_ = woken_ || !queue_.empty();
  if (scheduled_) asio::post(io_, [this] { run(); });
}

// --- The commit cycle

/// Returns the wall clock time without any adjustments since startup. Used to measure durations.
Time Loop::steady() const { return services_.clock.steady() + first_ahead_; }

/// Compensates for wall clock adjustments, so that timeouts fire neither early nor late.
void Loop::follow_clock(CommitCycle& cycle) {
  ahead_ = cycle.transaction.now - steady();
  scheduler_.set_clock_ahead(ahead_);
  const Duration by = ahead_ - reported_ahead_;
  if (std::chrono::abs(by) < kMinClockJump) return;
  reported_ahead_ = ahead_;
  spdlog::warn("the clock jumped {} by {} s: it was adjusted, or the machine was suspended",
               by > Duration(0) ? "forward" : "back", std::chrono::abs(by).count() / 1'000);
  idempotency_store_.follow_clock(by);
  if (clock_set_) clock_set_(cycle.transaction, by);
}

void Loop::run_cycle(std::vector<Step> steps) {
  if (const auto failure = gate_.failure()) return refuse(std::move(steps), *failure);
  const Time now = services_.clock.now();
  const std::uint64_t commit = last_commit_ + 1;
  store::Batch batch;
  CommitCycle cycle{.transaction = {scheduler_, now, commit, batch, ids_, services_}};
  cycle.after_placement.reserve(steps.size());
  cycle.when_durable.reserve(steps.size() + 1);
  gate_.begin(commit);

  follow_clock(cycle);
  scheduler_.advance(now);
  for (Step& step : steps) step(&cycle);
  for (const TaskPtr& segment : scheduler_.continue_runs(now))
    cycle.transaction.record_new(*segment);
  if (closing_ && !closed_) close(cycle);
  scheduler_.place(now);
  for (auto& [render, idempotency_key, response] : cycle.after_placement) {
    response = render();
    if (idempotency_key) idempotency_store_.put(batch, *idempotency_key, response, now);
  }
  const auto command_responses = std::ssize(cycle.when_durable);

  scheduler::Changes changes = scheduler_.take_changes(commit);
  for (const auto& [owner, content] : changes.dropped_contents) {
    cycle.transaction.release(owner, content);
  }
  record(cycle, changes);
  sign_log(cycle);
  record_events(cycle, std::move(changes.transitions));
  services_.views.nodes.apply(changes.nodes, changes.removed_nodes);
  services_.views.tasks.apply(changes.tasks, gate_.durable());
  services_.views.sets.apply(changes.sets, changes.removed_sets);
  services_.live_logs.notify(changes.tasks);
  resume_polls(cycle, std::move(changes.polls));
  resume_watches(cycle, changes);
  // Deliver leases and task completions first, because their recipients are idle until then.
  std::ranges::rotate(cycle.when_durable, cycle.when_durable.begin() + command_responses);
  for (const TaskPtr& task : changes.to_verify) verify(task);
  for (const TaskPtr& task : changes.to_begin) {
    cycle.when_durable.emplace_back([this, task](const Result<>& durable) {
      if (durable) begin(task);
    });
  }
  for (const model::SetId& id : changes.removed_sets) {
    cycle.when_durable.emplace_back([this, id](const Result<>& durable) {
      if (durable) finish_set_deletions(id.view());
    });
  }

  remove_unreferenced(cycle);
  if (!batch.empty()) services_.views.usage.record(batch);
  if (batch.empty()) {
    gate_.abandon();
  } else {
    last_commit_ = commit;
    committer_.commit(commit, std::move(batch), [this, commit](const Result<>& outcome) {
      gate_.reached(commit, outcome);
      if (!outcome) wake();  // to roll back the lost changes and notify waiters
    });
  }
  gate_.wait(last_commit_, std::move(cycle.when_durable));
  publish({scheduler_.counts(), ended_});
  const std::uint64_t on_disk = gate_.durable();
  services_.contents.forget(on_disk);
  services_.views.usage.forget(on_disk);
  idempotency_store_.forget_durable();
  if (steady() >= next_sweep_) {
    next_sweep_ = steady() + kSweepInterval;
    sweep_responses("");
    forget_nodes();
    finish_set_deletions();
    sweep_blobs(now);
    sweep_again_ = true;
    swept_to_.clear();
  }
  sweep_ended(now);
  arm_timer();
}

/// Removes files that lost their last reference in this cycle, once the commit is durable.
void Loop::remove_unreferenced(CommitCycle& cycle) {
  if (cycle.transaction.unreferenced.empty()) return;
  cycle.when_durable.emplace_back(
      [this, commit = cycle.transaction.commit,
       files = std::move(cycle.transaction.unreferenced)](const Result<>& durable) {
        if (!durable) return;
        services_.contents.forget(commit);
        for (const Digest& digest : files) services_.remove_later(digest);
      });
}

/// Runs instead of a cycle after the store has failed, and fails all steps, polls and watches.
void Loop::refuse(std::vector<Step> steps, const Error& failure) {
  if (!std::exchange(rolled_back_, true)) {
    if (!backend_.outage()) {
      spdlog::error("writes are disabled until the server is restarted: {}", failure.message);
    }
    roll_back();
  }
  for (Step& step : steps) step(std::unexpected(failure));
  for (auto& [id, resume] : std::exchange(polls_, {})) resume(std::unexpected(failure));
  for (auto& watch : task_watches_.take_due(Time::max())) watch.resume(std::unexpected(failure));
  for (auto& watch : set_watches_.take_due(Time::max())) watch.resume(std::unexpected(failure));
}

/// Resets the views to the state on disk, so that reads can continue without the writer.
void Loop::roll_back() {
  Result<RecoveredState> stored = recover_state(backend_);
  if (!stored) {
    spdlog::error("the store can no longer be read: {}", stored.error().message);
    gate_.roll_back();
    return;
  }
  // Prefer the in-memory record if its commit is durable, because it also has lease renewals.
  const auto shown = [this](auto current, decltype(current) on_disk) {
    return current && gate_.passed(current->commit) ? current : on_disk;
  };
  std::vector<model::NodePtr> nodes;
  for (const auto& node : stored->nodes) {
    nodes.push_back(shown(services_.views.nodes.find(node->id()), node));
  }
  std::vector<TaskPtr> tasks;
  Statistics statistics{.active = {}, .ended = stored->ended};
  for (const model::NodePtr& node : nodes) statistics.active.add(scheduler::Counts::of(*node));
  for (const auto& task : stored->active) {
    tasks.push_back(shown(scheduler_.find_task(task->id), task));
    switch (tasks.back()->status) {
      case model::TaskStatus::pending:
        ++statistics.active.pending;
        break;
      case model::TaskStatus::verifying:
        ++statistics.active.verifying;
        break;
      default:
        ++statistics.active.running;
    }
  }
  services_.views.nodes.assign(std::move(nodes));
  services_.views.tasks.assign(tasks);
  std::vector<model::SetPtr> sets;
  for (const auto& set : stored->sets) sets.push_back(shown(scheduler_.find_set(set->id), set));
  services_.views.sets.assign(std::move(sets));
  services_.views.tokens.assign(std::move(stored->tokens));
  services_.views.modules.assign(std::move(stored->modules));
  services_.views.blobs.assign(std::move(stored->blobs));
  services_.views.circuits.assign(std::move(stored->circuits));
  if (const Result<> loaded = services_.views.usage.load(); !loaded) {
    spdlog::error("cannot reload the owners' storage usage: {}", loaded.error().message);
  }
  publish(statistics);
  gate_.roll_back();
}

/// Returns the sandbox that a node declared, or an empty string if it declared none or was removed.
std::string Loop::engine_of(const NodeId& node) const {
  const model::NodePtr known = services_.views.nodes.find(node);
  return known ? known->registration.engine : std::string();
}

namespace {

void name_previous(Task& segment, const model::Link& previous) {
  auto spec = std::make_shared<model::TaskSpec>(*segment.spec);
  spec->lineage = model::Lineage{.previous = previous};
  segment.spec = std::move(spec);
}

}  // namespace

/// Adds the changes that must be stored to the batch.
void Loop::record(CommitCycle& cycle, scheduler::Changes& changes) {
  store::Batch& batch = cycle.transaction.batch;
  std::size_t bytes = 0;
  for (const auto& change : changes.tasks) {
    bytes += is_final(change.record->status) ? kUsualBytesPerEndedTask : kUsualBytesPerTask;
  }
  batch.reserve(bytes);
  for (const NodeId& id : changes.removed_nodes) batch.erase(Table::nodes, id.value);
  for (const auto& [node, durable] : changes.nodes) {
    if (durable) batch.put(Table::nodes, node->id().value, encode(*node));
  }
  for (const model::SetId& id : changes.removed_sets) batch.erase(Table::sets, id.view());
  for (const auto& [set, durable] : changes.sets) {
    if (durable) batch.put(Table::sets, set->id.view(), encode(*set));
  }
  bool any_ended = false;
  // A segment is created in the cycle in which its predecessor ends, and follows it in this list.
  std::unordered_map<TaskId, model::Link> continued;
  for (const auto& [task, durable] : changes.tasks) {
    if (!durable) continue;
    if (const auto before = continued.find(task->id); before != continued.end()) {
      name_previous(*task, before->second);
    }
    if (const std::string key = own_run_key(*task); !key.empty()) {
      batch.put(Table::equal, key, task->id.view());
    }
    if (is_final(task->status)) {
      if (task->status == model::TaskStatus::completed) {
        const model::NodeResult* answer = task->recounted ? nullptr : task->accepted(0);
        const std::string engine = task->reused ? task->reused->engine
                                   : answer     ? engine_of(answer->lease.node)
                                                : std::string();
        task->receipt = services_.receipts.issue(batch, *task, engine);
        if (task->next) continued[*task->next] = {task->id, *task->receipt};
      }
      record_ended(cycle, *task);
      any_ended = true;
    } else {
      put_task(batch, Table::active, *task);
    }
  }
  ended_.forgotten += cycle.transaction.forgotten;
  if (any_ended || cycle.transaction.forgotten > 0) record_counts(cycle);
  services_.receipts.append(batch);
  if (changes.last_epoch) {
    put_epoch(batch, *changes.last_epoch);
  }
}

void Loop::record_ended(CommitCycle& cycle, const Task& task) {
  store::Batch& batch = cycle.transaction.batch;
  const std::string_view id = task.id.view();
  const std::string owned = owned_key(task.spec->owner, id);
  batch.erase(Table::active, id);
  put_task(batch, Table::finished, task);
  batch.put(Table::by_owner, owned, "");
  for (const std::string& key : tag_keys(task)) batch.put(Table::by_tag, key, "");
  switch (task.status) {
    case model::TaskStatus::completed:
      ++ended_.completed;
      // Index only set members and tasks that asked for reuse; other results are rarely reused.
      if (task.spec->set || task.spec->reuse) {
        if (const std::string key = equality_key(*task.spec); !key.empty()) {
          batch.put(Table::equal, key, id);
        }
      }
      if (const model::Evidence* proof = task.evidence()) {
        batch.put(Table::proofs, proof_key(proof->id, owned), "");
      }
      break;
    case model::TaskStatus::failed:
      ++ended_.failed;
      batch.put(Table::dead, owned, "");
      break;
    default:
      ++ended_.cancelled;
  }
}

void Loop::record_counts(CommitCycle& cycle) const { put_ended(cycle.transaction.batch, ended_); }

/// Signs a checkpoint if one is due, and publishes it once the leaves it covers are durable.
void Loop::sign_log(CommitCycle& cycle) {
  ReceiptLog& receipts = services_.receipts;
  const auto due = receipts.due();
  if (!due || *due > steady()) return;
  cycle.when_durable.emplace_back(
      [&receipts, next = receipts.sign(steady())](const Result<>& durable) mutable {
        if (durable) receipts.make_public(std::move(next));
      });
}

/// Adds a task's transition to the history of the last hour.
void Loop::count(Time at, const scheduler::Transition::OfTask& change) {
  History& history = services_.views.history;
  if (is_final(change.status)) return history.ended(at, change.status);
  const TaskPtr task = scheduler_.find_task(change.task);
  if (!task) return;
  const bool first = task->failures.empty() && task->node_results.empty();
  if (change.status == model::TaskStatus::pending && task->created_at == at) history.submitted(at);
  if (change.status == model::TaskStatus::running && first) {
    history.started(at, std::max(at - task->created_at, Duration::zero()));
  }
}

void Loop::record_events(CommitCycle& cycle, std::vector<scheduler::Transition> transitions) {
  Events events;
  events.reserve(transitions.size());
  for (scheduler::Transition& transition : transitions) {
    if (const auto* task = std::get_if<scheduler::Transition::OfTask>(&transition.subject)) {
      count(transition.at, *task);
    }
    events.push_back(event_of(transition));
  }
  std::ranges::move(cycle.transaction.announced, std::back_inserter(events));
  if (events.empty()) return;
  const std::uint64_t last =
      services_.views.events.append(cycle.transaction.batch, std::move(events));
  cycle.when_durable.emplace_back([&log = services_.views.events, last](const Result<>& durable) {
    if (durable) log.show(last);
  });
}

// --- Waiting for leases

void Loop::poll(CommitCycle& cycle, const NodeId& node, std::uint32_t max, Duration wait,
                PollResume resume) {
  const scheduler::PollId id{++next_poll_};
  const auto opened = scheduler_.poll(id, node, max, cycle.transaction.now + wait);
  if (!opened) {
    cycle.when_durable.push_back([error = opened.error(), resume = std::move(resume)](
                                     const Result<>&) mutable { resume(std::unexpected(error)); });
    return;
  }
  polls_.emplace(id, std::move(resume));
}

void Loop::resume_polls(CommitCycle& cycle, std::vector<scheduler::PollResponse> answers) {
  for (scheduler::PollResponse& answer : answers) {
    auto poll = polls_.extract(answer.poll);
    cycle.when_durable.push_back(
        [resume = std::move(poll.mapped()),
         offers = std::move(answer.offers)](const Result<>& durable) mutable {
          if (durable) return resume(std::move(offers));
          resume(std::unexpected(durable.error()));
        });
  }
}

// --- Waiting for tasks and sets to end

void Loop::watch(CommitCycle& cycle, const TaskId& id, Duration wait,
                 Watches<Task>::Resume resume) {
  const TaskPtr active = scheduler_.find_task(id);
  // If the task ended in this cycle, its watches are resumed at the end of the cycle.
  const bool waits = active && !closed_ && wait > Duration::zero();
  if (waits || (active && is_final(active->status))) {
    return task_watches_.add(id, steady() + wait, std::move(resume));
  }
  end_watch<Task>(cycle, std::move(resume), services_.views.tasks.find(id).value_or(nullptr));
}

void Loop::watch(CommitCycle& cycle, const model::SetId& id, Duration wait,
                 Watches<model::Set>::Resume resume) {
  model::SetPtr set = scheduler_.find_set(id);
  if (set && !set->has_ended() && !closed_ && wait > Duration::zero()) {
    return set_watches_.add(id, steady() + wait, std::move(resume));
  }
  end_watch<model::Set>(cycle, std::move(resume), std::move(set));
}

void Loop::resume_watches(CommitCycle& cycle, const scheduler::Changes& changes) {
  for (const auto& change : changes.tasks) {
    if (!is_final(change.record->status)) continue;
    for (auto& watch : task_watches_.take(change.record->id)) {
      end_watch<Task>(cycle, std::move(watch.resume), change.record);
    }
  }
  for (const auto& change : changes.sets) {
    if (!change.record->has_ended()) continue;
    for (auto& watch : set_watches_.take(change.record->id)) {
      end_watch<model::Set>(cycle, std::move(watch.resume), change.record);
    }
  }
  end_watches(cycle, steady());
}

/// Resumes the watches that have timed out, with the current state of their task or set.
void Loop::end_watches(CommitCycle& cycle, Time due) {
  for (auto& watch : task_watches_.take_due(due)) {
    end_watch<Task>(cycle, std::move(watch.resume), scheduler_.find_task(watch.id));
  }
  for (auto& watch : set_watches_.take_due(due)) {
    end_watch<model::Set>(cycle, std::move(watch.resume), scheduler_.find_set(watch.id));
  }
}

template <class Record>
void Loop::end_watch(CommitCycle& cycle, typename Watches<Record>::Resume resume,
                     std::shared_ptr<const Record> record) {
  cycle.when_durable.push_back(
      [resume = std::move(resume), record = std::move(record)](const Result<>& durable) mutable {
        if (durable) return resume(std::move(record));
        resume(std::unexpected(durable.error()));
      });
}

void Loop::close() {
  closing_ = true;
  wake();
}

void Loop::close(CommitCycle& cycle) {
  closed_ = true;
  scheduler_.close_polls();
  end_watches(cycle, Time::max());
}

// --- Sweeping

/// Queues a step that removes nodes that have been silent for too long.
void Loop::forget_nodes() {
  if (scheduler_.expired_nodes(services_.clock.now()).empty()) return;
  enqueue_internal([](Result<CommitCycle*> cycle) {
    if (!cycle) return;
    for (const NodeId& id :
         (*cycle)->transaction.scheduler.expired_nodes((*cycle)->transaction.now)) {
      spdlog::info("removing node {}: it was silent for too long", id.value);
      const Result<> removed = (*cycle)->transaction.remove_node(id);
      static_cast<void>(removed);  // cannot fail: the node exists
    }
  });
}

/// Scans for expired responses on the pool, starting at `first`, and erases them in a later cycle.
void Loop::sweep_responses(std::string first) {
  const Time expired_by = idempotency_store_.expire_by(services_.clock.now());
  services_.pools.quick.post([this, expired_by, first = std::move(first)] {
    enqueue_internal([this, expired = idempotency_store_.find_expired(first, expired_by)](
                         Result<CommitCycle*> cycle) {
      if (!cycle) return;
      auto more =
          idempotency_store_.erase((*cycle)->transaction.batch, expired, (*cycle)->transaction.now);
      if (more) sweep_responses(std::move(*more));
    });
  });
}

// --- After a cycle

void Loop::publish(const Statistics& statistics) {
  const std::lock_guard lock(statistics_mutex_);
  statistics_ = statistics;
}

Statistics Loop::statistics() const {
  const std::lock_guard lock(statistics_mutex_);
  return statistics_;
}

std::optional<Time> Loop::wakes_at() const {
  if (!wakes_at_) return std::nullopt;
  return *wakes_at_ - first_ahead_;
}

/// Sets the timer for the next deadline of the core, a watch or a checkpoint.
void Loop::arm_timer() {
  wakes_at_ = scheduler_.next_event();
  if (wakes_at_) *wakes_at_ -= ahead_;
  for (const std::optional<Time> due :
       {task_watches_.next(), set_watches_.next(), services_.receipts.due()}) {
    if (due && (!wakes_at_ || *due < *wakes_at_)) wakes_at_ = due;
  }
  if (options_.stepped) return;
  if (!wakes_at_) {
    timer_.expires_at({});
    return;
  }
  // Setting the timer costs two system calls, and a cycle that runs too early is harmless.
  const auto now = std::chrono::steady_clock::now();
  const auto due = now + std::max(*wakes_at_ - steady(), Duration{1});
  if (timer_.expiry() > now && timer_.expiry() <= due + Duration{1}) return;
  timer_.expires_at(due);
  timer_.async_wait([this](const boost::system::error_code& cancelled) {
    if (!cancelled) wake();
  });
}

}  // namespace vcp::server
