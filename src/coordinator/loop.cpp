// SPDX-License-Identifier: Apache-2.0
#include "loop.hpp"

#include <algorithm>
#include <ranges>
#include <unordered_set>

#include "recount.hpp"
#include "reuse.hpp"
#include "stored.hpp"
#include "vcp/base/logging.hpp"

namespace vcp::coordinator {

using mesh::Task;
using mesh::TaskPtr;
using store::Table;

namespace {

constexpr Duration kSweepInterval{60 * 60 * 1000};

/// The wall clock counts as adjusted if it moves at least this much relative to the steady clock.
constexpr Duration kClockWasSet{1'000};

/// Typical batch bytes for a small task with its event, and for an ended task with its receipt.
constexpr std::size_t kUsualBytesPerTask = 384;
constexpr std::size_t kUsualBytesPerEndedTask = 2'048;

void put_task(store::Batch& batch, Table table, const Task& task) {
  batch.put(table, task.id.view(), [&task](std::string& out) { append_task(out, task); });
}

Event event_of(mesh::Transition& transition) {
  Event event{.at = transition.at, .subject = {}};
  if (const auto* task = std::get_if<mesh::Transition::OfTask>(&transition.subject)) {
    event.subject = Event::OfTask{task->task, task->status, task->spec->owner};
  } else {
    auto& node = std::get<mesh::Transition::OfNode>(transition.subject);
    event.subject = Event::OfNode{std::move(node.node), node.status};
  }
  return event;
}

}  // namespace

Loop::Loop(Parts& parts, asio::io_context& io, store::Backend& backend, Options options,
           const Observer& observer, std::uint64_t last_commit)
    : parts_(parts),
      io_(io),
      backend_(backend),
      options_(std::move(options)),
      gate_(io, last_commit),
      core_(options_.mesh, parts.random),
      first_ahead_(parts.clock.now() - parts.clock.steady()),
      ids_(parts.random),
      last_commit_(last_commit),
      answers_(backend, gate_, parts.clock, options_.keep_answers),
      timer_(io.get_executor()),
      committer_(backend, observer.committed,
                 options_.stepped ? store::Committer::Writes::when_stepped
                                  : store::Committer::Writes::on_a_thread) {}

// --- Recovery

Result<> Loop::load() {
  Result<Stored> stored = read_stored(backend_);
  if (!stored) return std::unexpected(stored.error());
  for (const auto& node : stored->nodes) core_.restore(node);
  for (const auto& set : stored->sets) core_.restore(set);
  for (const auto& task : stored->active) core_.restore(task);
  if (stored->last_epoch) core_.restore_epoch(*stored->last_epoch);
  if (const Result<> loaded = parts_.views.events.load(backend_); !loaded) return loaded;
  if (const Result<> loaded = parts_.receipts.load(); !loaded) return loaded;
  if (stored->last_ended) core_.restore_last_id(*stored->last_ended);
  for (const Token& token : stored->tokens) ids_.go_on_after(token.id);
  if (const Result<> done = recount_usage(backend_, parts_.clock.now()); !done) return done;
  if (const Result<> loaded = parts_.views.usage.load(); !loaded) return loaded;
  ended_ = stored->ended;
  parts_.views.nodes.assign({stored->nodes.begin(), stored->nodes.end()});
  parts_.views.tasks.assign({stored->active.begin(), stored->active.end()});
  parts_.views.sets.assign({stored->sets.begin(), stored->sets.end()});
  parts_.views.tokens.assign(std::move(stored->tokens));
  parts_.views.modules.assign(std::move(stored->modules));
  parts_.views.blobs.assign(std::move(stored->blobs));
  parts_.views.circuits.assign(std::move(stored->circuits));
  return restore_failures(stored->active);
}

/// Tells the core which predecessors of active tasks failed or were cancelled. The core may not
/// have processed all their dependents before the last shutdown.
Result<> Loop::restore_failures(const std::vector<std::shared_ptr<mesh::Task>>& active) {
  std::unordered_set<mesh::WorkId> known;
  for (const auto& task : active) {
    if (task->spec->after->on_failure == mesh::AfterFailure::run) continue;
    for (const mesh::WorkId& before : task->spec->after->work) {
      if (!known.insert(before).second) continue;
      const Result<TaskPtr> ended = parts_.views.tasks.find(TaskId{before.bytes});
      if (!ended) return std::unexpected(ended.error());
      const bool has_failed =
          *ended && is_final((*ended)->status) && (*ended)->status != mesh::TaskStatus::completed;
      if (has_failed) core_.restore_failure((*ended)->id);
    }
  }
  return {};
}

void Loop::start() {
  const Time now = parts_.clock.now();
  core_.start(now);
  next_sweep_ = steady() + kSweepInterval;
  const mesh::Changes changes = core_.take_changes(last_commit_);
  parts_.views.nodes.apply(changes.nodes, changes.removed_nodes);
  parts_.views.tasks.apply(changes.tasks, last_commit_);
  parts_.views.sets.apply(changes.sets, changes.removed_sets);
  for (const TaskPtr& task : changes.to_verify) verify(task);
  for (const TaskPtr& task : changes.to_begin) begin(task);
  publish({core_.counts(), ended_});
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
  turn(std::move(steps));
  const std::lock_guard lock(queue_mutex_);
  scheduled_ = woken_ || !queue_.empty();
  if (scheduled_) asio::post(io_, [this] { run(); });
}

// --- The commit cycle

/// Returns the wall clock time without any adjustments since startup. Used to measure durations.
Time Loop::steady() const { return parts_.clock.steady() + first_ahead_; }

/// Compensates for wall clock adjustments, so that timeouts fire neither early nor late.
void Loop::follow_clock(Turn& turn) {
  ahead_ = turn.writer.now - steady();
  core_.set_clock_ahead(ahead_);
  const Duration by = ahead_ - ahead_told_;
  if (std::chrono::abs(by) < kClockWasSet) return;
  ahead_told_ = ahead_;
  spdlog::warn("the clock jumped {} by {} s: it was adjusted, or the machine was suspended",
               by > Duration(0) ? "forward" : "back", std::chrono::abs(by).count() / 1'000);
  answers_.follow_clock(by);
  if (clock_set_) clock_set_(turn.writer, by);
}

void Loop::turn(std::vector<Step> steps) {
  if (const auto failure = gate_.failure()) return refuse(std::move(steps), *failure);
  const Time now = parts_.clock.now();
  const std::uint64_t commit = last_commit_ + 1;
  store::Batch batch;
  Turn turn{.writer = {core_, now, commit, batch, ids_, parts_}};
  turn.after_placement.reserve(steps.size());
  turn.when_durable.reserve(steps.size() + 1);
  gate_.begin(commit);

  follow_clock(turn);
  core_.advance(now);
  for (Step& step : steps) step(&turn);
  for (const TaskPtr& segment : core_.continue_runs(now)) turn.writer.record_new(*segment);
  if (closing_ && !closed_) close(turn);
  core_.place(now);
  for (auto& [render, once, answer] : turn.after_placement) {
    answer = render();
    if (once) answers_.put(batch, *once, answer, now);
  }
  const auto answers_to_commands = std::ssize(turn.when_durable);

  mesh::Changes changes = core_.take_changes(commit);
  for (const auto& [owner, content] : changes.dropped_contents) {
    turn.writer.release(owner, content);
  }
  record(turn, changes);
  sign_log(turn);
  record_events(turn, std::move(changes.transitions));
  parts_.views.nodes.apply(changes.nodes, changes.removed_nodes);
  parts_.views.tasks.apply(changes.tasks, gate_.durable());
  parts_.views.sets.apply(changes.sets, changes.removed_sets);
  parts_.live_logs.tell(changes.tasks);
  resume_polls(turn, std::move(changes.polls));
  resume_watches(turn, changes);
  // Deliver leases and task completions first, because their recipients are idle until then.
  std::ranges::rotate(turn.when_durable, turn.when_durable.begin() + answers_to_commands);
  for (const TaskPtr& task : changes.to_verify) verify(task);
  for (const TaskPtr& task : changes.to_begin) {
    turn.when_durable.emplace_back([this, task](const Result<>& durable) {
      if (durable) begin(task);
    });
  }
  for (const mesh::SetId& id : changes.removed_sets) {
    turn.when_durable.emplace_back([this, id](const Result<>& durable) {
      if (durable) finish_set_deletions(id.view());
    });
  }

  remove_unreferenced(turn);
  if (!batch.empty()) parts_.views.usage.record(batch);
  if (batch.empty()) {
    gate_.abandon();
  } else {
    last_commit_ = commit;
    committer_.commit(commit, std::move(batch), [this, commit](const Result<>& outcome) {
      gate_.reached(commit, outcome);
      if (!outcome) wake();  // to roll back the lost changes and notify waiters
    });
  }
  gate_.wait(last_commit_, std::move(turn.when_durable));
  publish({core_.counts(), ended_});
  const std::uint64_t on_disk = gate_.durable();
  parts_.contents.forget(on_disk);
  parts_.views.usage.forget(on_disk);
  answers_.forget_durable();
  if (steady() >= next_sweep_) {
    next_sweep_ = steady() + kSweepInterval;
    sweep_answers("");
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
void Loop::remove_unreferenced(Turn& turn) {
  if (turn.writer.unreferenced.empty()) return;
  turn.when_durable.emplace_back(
      [this, commit = turn.writer.commit,
       files = std::move(turn.writer.unreferenced)](const Result<>& durable) {
        if (!durable) return;
        parts_.contents.forget(commit);
        for (const Digest& digest : files) parts_.remove_later(digest);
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
  Result<Stored> stored = read_stored(backend_);
  if (!stored) {
    spdlog::error("the store can no longer be read: {}", stored.error().message);
    gate_.roll_back();
    return;
  }
  // Prefer the in-memory record if its commit is durable, because it also has lease renewals.
  const auto shown = [this](auto current, decltype(current) on_disk) {
    return current && gate_.passed(current->commit) ? current : on_disk;
  };
  std::vector<mesh::NodePtr> nodes;
  for (const auto& node : stored->nodes) {
    nodes.push_back(shown(parts_.views.nodes.find(node->id()), node));
  }
  std::vector<TaskPtr> tasks;
  Statistics statistics{.active = {}, .ended = stored->ended};
  for (const mesh::NodePtr& node : nodes) statistics.active.add(mesh::Counts::of(*node));
  for (const auto& task : stored->active) {
    tasks.push_back(shown(core_.find_task(task->id), task));
    switch (tasks.back()->status) {
      case mesh::TaskStatus::pending:
        ++statistics.active.pending;
        break;
      case mesh::TaskStatus::verifying:
        ++statistics.active.verifying;
        break;
      default:
        ++statistics.active.running;
    }
  }
  parts_.views.nodes.assign(std::move(nodes));
  parts_.views.tasks.assign(tasks);
  std::vector<mesh::SetPtr> sets;
  for (const auto& set : stored->sets) sets.push_back(shown(core_.find_set(set->id), set));
  parts_.views.sets.assign(std::move(sets));
  parts_.views.tokens.assign(std::move(stored->tokens));
  parts_.views.modules.assign(std::move(stored->modules));
  parts_.views.blobs.assign(std::move(stored->blobs));
  parts_.views.circuits.assign(std::move(stored->circuits));
  if (const Result<> loaded = parts_.views.usage.load(); !loaded) {
    spdlog::error("cannot reload the owners' storage usage: {}", loaded.error().message);
  }
  publish(statistics);
  gate_.roll_back();
}

/// Returns the sandbox that a node declared, or an empty string if it declared none or was removed.
std::string Loop::engine_of(const NodeId& node) const {
  const mesh::NodePtr known = parts_.views.nodes.find(node);
  return known ? known->registration.engine : std::string();
}

namespace {

void name_previous(Task& segment, const mesh::Link& previous) {
  auto spec = std::make_shared<mesh::TaskSpec>(*segment.spec);
  spec->lineage = mesh::Lineage{.previous = previous};
  segment.spec = std::move(spec);
}

}  // namespace

/// Adds the changes that must be stored to the batch.
void Loop::record(Turn& turn, mesh::Changes& changes) {
  store::Batch& batch = turn.writer.batch;
  std::size_t bytes = 0;
  for (const auto& change : changes.tasks) {
    bytes += is_final(change.record->status) ? kUsualBytesPerEndedTask : kUsualBytesPerTask;
  }
  batch.reserve(bytes);
  for (const NodeId& id : changes.removed_nodes) batch.erase(Table::nodes, id.value);
  for (const auto& [node, durable] : changes.nodes) {
    if (durable) batch.put(Table::nodes, node->id().value, encode(*node));
  }
  for (const mesh::SetId& id : changes.removed_sets) batch.erase(Table::sets, id.view());
  for (const auto& [set, durable] : changes.sets) {
    if (durable) batch.put(Table::sets, set->id.view(), encode(*set));
  }
  bool any_ended = false;
  // A segment is created in the cycle in which its predecessor ends, and follows it in this list.
  std::unordered_map<TaskId, mesh::Link> continued;
  for (const auto& [task, durable] : changes.tasks) {
    if (!durable) continue;
    if (const auto before = continued.find(task->id); before != continued.end()) {
      name_previous(*task, before->second);
    }
    if (const std::string key = own_run_key(*task); !key.empty()) {
      batch.put(Table::equal, key, task->id.view());
    }
    if (is_final(task->status)) {
      if (task->status == mesh::TaskStatus::completed) {
        const mesh::Answer* answer = task->recounted ? nullptr : task->accepted(0);
        const std::string engine = task->reused ? task->reused->engine
                                   : answer     ? engine_of(answer->lease.node)
                                                : std::string();
        task->receipt = parts_.receipts.issue(batch, *task, engine);
        if (task->next) continued[*task->next] = {task->id, *task->receipt};
      }
      record_ended(turn, *task);
      any_ended = true;
    } else {
      put_task(batch, Table::active, *task);
    }
  }
  ended_.forgotten += turn.writer.forgotten;
  if (any_ended || turn.writer.forgotten > 0) record_counts(turn);
  parts_.receipts.append(batch);
  if (changes.last_epoch) {
    put_epoch(batch, *changes.last_epoch);
  }
}

void Loop::record_ended(Turn& turn, const Task& task) {
  store::Batch& batch = turn.writer.batch;
  const std::string_view id = task.id.view();
  const std::string owned = owned_key(task.spec->owner, id);
  batch.erase(Table::active, id);
  put_task(batch, Table::finished, task);
  batch.put(Table::by_owner, owned, "");
  for (const std::string& key : tag_keys(task)) batch.put(Table::by_tag, key, "");
  switch (task.status) {
    case mesh::TaskStatus::completed:
      ++ended_.completed;
      // Index only set members and tasks that asked for reuse; other results are rarely reused.
      if (task.spec->set || task.spec->reuse) {
        if (const std::string key = equality_key(*task.spec); !key.empty()) {
          batch.put(Table::equal, key, id);
        }
      }
      if (const mesh::Evidence* proof = task.evidence()) {
        batch.put(Table::proofs, proof_key(proof->id, owned), "");
      }
      break;
    case mesh::TaskStatus::failed:
      ++ended_.failed;
      batch.put(Table::dead, owned, "");
      break;
    default:
      ++ended_.cancelled;
  }
}

void Loop::record_counts(Turn& turn) const { put_ended(turn.writer.batch, ended_); }

/// Signs a checkpoint if one is due, and publishes it once the leaves it covers are durable.
void Loop::sign_log(Turn& turn) {
  ReceiptLog& receipts = parts_.receipts;
  const auto due = receipts.due();
  if (!due || *due > steady()) return;
  turn.when_durable.emplace_back(
      [&receipts, next = receipts.sign(steady())](const Result<>& durable) mutable {
        if (durable) receipts.make_public(std::move(next));
      });
}

/// Adds a task's transition to the history of the last hour.
void Loop::count(Time at, const mesh::Transition::OfTask& change) {
  History& history = parts_.views.history;
  if (is_final(change.status)) return history.ended(at, change.status);
  const TaskPtr task = core_.find_task(change.task);
  if (!task) return;
  const bool first = task->failures.empty() && task->answers.empty();
  if (change.status == mesh::TaskStatus::pending && task->created_at == at) history.submitted(at);
  if (change.status == mesh::TaskStatus::running && first) {
    history.started(at, std::max(at - task->created_at, Duration::zero()));
  }
}

void Loop::record_events(Turn& turn, std::vector<mesh::Transition> transitions) {
  Events events;
  events.reserve(transitions.size());
  for (mesh::Transition& transition : transitions) {
    if (const auto* task = std::get_if<mesh::Transition::OfTask>(&transition.subject)) {
      count(transition.at, *task);
    }
    events.push_back(event_of(transition));
  }
  std::ranges::move(turn.writer.announced, std::back_inserter(events));
  if (events.empty()) return;
  const std::uint64_t last = parts_.views.events.append(turn.writer.batch, std::move(events));
  turn.when_durable.emplace_back([&log = parts_.views.events, last](const Result<>& durable) {
    if (durable) log.show(last);
  });
}

// --- Waiting for leases

void Loop::poll(Turn& turn, const NodeId& node, std::uint32_t max, Duration wait,
                PollResume resume) {
  const mesh::PollId id{++next_poll_};
  const auto opened = core_.poll(id, node, max, turn.writer.now + wait);
  if (!opened) {
    turn.when_durable.push_back([error = opened.error(), resume = std::move(resume)](
                                    const Result<>&) mutable { resume(std::unexpected(error)); });
    return;
  }
  polls_.emplace(id, std::move(resume));
}

void Loop::resume_polls(Turn& turn, std::vector<mesh::PollAnswer> answers) {
  for (mesh::PollAnswer& answer : answers) {
    auto poll = polls_.extract(answer.poll);
    turn.when_durable.push_back(
        [resume = std::move(poll.mapped()),
         offers = std::move(answer.offers)](const Result<>& durable) mutable {
          if (durable) return resume(std::move(offers));
          resume(std::unexpected(durable.error()));
        });
  }
}

// --- Waiting for tasks and sets to end

void Loop::watch(Turn& turn, const TaskId& id, Duration wait, Watches<Task>::Resume resume) {
  const TaskPtr active = core_.find_task(id);
  // If the task ended in this cycle, its watches are resumed at the end of the cycle.
  const bool waits = active && !closed_ && wait > Duration::zero();
  if (waits || (active && is_final(active->status))) {
    return task_watches_.add(id, steady() + wait, std::move(resume));
  }
  end_watch<Task>(turn, std::move(resume), parts_.views.tasks.find(id).value_or(nullptr));
}

void Loop::watch(Turn& turn, const mesh::SetId& id, Duration wait,
                 Watches<mesh::Set>::Resume resume) {
  mesh::SetPtr set = core_.find_set(id);
  if (set && !set->has_ended() && !closed_ && wait > Duration::zero()) {
    return set_watches_.add(id, steady() + wait, std::move(resume));
  }
  end_watch<mesh::Set>(turn, std::move(resume), std::move(set));
}

void Loop::resume_watches(Turn& turn, const mesh::Changes& changes) {
  for (const auto& change : changes.tasks) {
    if (!is_final(change.record->status)) continue;
    for (auto& watch : task_watches_.take(change.record->id)) {
      end_watch<Task>(turn, std::move(watch.resume), change.record);
    }
  }
  for (const auto& change : changes.sets) {
    if (!change.record->has_ended()) continue;
    for (auto& watch : set_watches_.take(change.record->id)) {
      end_watch<mesh::Set>(turn, std::move(watch.resume), change.record);
    }
  }
  end_watches(turn, steady());
}

/// Resumes the watches that have timed out, with the current state of their task or set.
void Loop::end_watches(Turn& turn, Time due) {
  for (auto& watch : task_watches_.take_due(due)) {
    end_watch<Task>(turn, std::move(watch.resume), core_.find_task(watch.id));
  }
  for (auto& watch : set_watches_.take_due(due)) {
    end_watch<mesh::Set>(turn, std::move(watch.resume), core_.find_set(watch.id));
  }
}

template <class Record>
void Loop::end_watch(Turn& turn, typename Watches<Record>::Resume resume,
                     std::shared_ptr<const Record> record) {
  turn.when_durable.push_back(
      [resume = std::move(resume), record = std::move(record)](const Result<>& durable) mutable {
        if (durable) return resume(std::move(record));
        resume(std::unexpected(durable.error()));
      });
}

void Loop::close() {
  closing_ = true;
  wake();
}

void Loop::close(Turn& turn) {
  closed_ = true;
  core_.close_polls();
  end_watches(turn, Time::max());
}

// --- Sweeping

/// Queues a step that removes nodes that have been silent for too long.
void Loop::forget_nodes() {
  if (core_.long_gone(parts_.clock.now()).empty()) return;
  enqueue([](Result<Turn*> turn) {
    if (!turn) return;
    for (const NodeId& id : (*turn)->writer.core.long_gone((*turn)->writer.now)) {
      spdlog::info("removing node {}: it was silent for too long", id.value);
      const Result<> removed = (*turn)->writer.remove_node(id);
      static_cast<void>(removed);  // cannot fail: the node exists
    }
  });
}

/// Scans for expired responses on the pool, starting at `first`, and erases them in a later cycle.
void Loop::sweep_answers(std::string first) {
  const Time expired_by = answers_.expire_by(parts_.clock.now());
  parts_.pools.quick.post([this, expired_by, first = std::move(first)] {
    enqueue([this, expired = answers_.find_expired(first, expired_by)](Result<Turn*> turn) {
      if (!turn) return;
      auto more = answers_.erase((*turn)->writer.batch, expired, (*turn)->writer.now);
      if (more) sweep_answers(std::move(*more));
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
  wakes_at_ = core_.next_event();
  if (wakes_at_) *wakes_at_ -= ahead_;
  for (const std::optional<Time> due :
       {task_watches_.next(), set_watches_.next(), parts_.receipts.due()}) {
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

}  // namespace vcp::coordinator
