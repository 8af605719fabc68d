// SPDX-License-Identifier: Apache-2.0
#include "vcp/scheduler/scheduler.hpp"

#include <utility>

#include "stretches/held_contents.hpp"
#include "stretches/progress.hpp"
#include "stretches/resumption.hpp"
#include "vcp/base/try.hpp"
#include "verification/verifier.hpp"
#include "workflows/copies.hpp"
#include "workflows/demand.hpp"
#include "workflows/lifecycle.hpp"
#include "workflows/placement.hpp"
#include "workflows/segments.hpp"
#include "workflows/waits.hpp"

namespace vcp::scheduler {
namespace {

/// The most tasks cancelled or released in one call, so that other work is not held up.
constexpr std::size_t kMaxTasksPerStep = 1'000;

auto no_such_node(const NodeId& id) { return fail(Code::not_found, "no node named " + id.value); }

}  // namespace

/// The wiring of the scheduler. Each part owns its data, and can use only the parts above it.
struct Scheduler::Parts {
  Parts(Settings given, Random& source) : settings(std::move(given)), random(source) {}

  const Settings settings;
  BufferedRandom random;
  UuidSource ids{random};
  StepClock clock;

  Classes classes{settings};
  Shares shares{settings};
  Queues queues{clock, classes, shares};

  Successors successors;
  Sets sets{clock, ids, successors};
  Tasks tasks{clock, ids, queues, sets, successors};
  Nodes nodes{settings, clock};
  Polls polls{clock, nodes};
  Leases leases{settings, clock, shares, nodes, polls, tasks};
  ResultFiles files{tasks};
  HeldContents held{tasks};

  Planner planner{settings, random, nodes};
  Judge judge{settings, clock, nodes};
  Disagreements disagreements{clock, nodes};

  Presence presence{settings, clock, nodes, polls};
  Accounts accounts{classes, nodes};
  Draws draws{{settings, clock, random, classes, queues, nodes, presence, accounts}};
  Credits credits{clock, nodes, accounts};

  Matches matches{classes, queues, nodes};
  Prefetch prefetch{{clock, queues, nodes, leases, draws}};
  Rooms rooms{{nodes, leases, draws, prefetch}};
  Candidates candidates{
      {random, classes, queues, nodes, polls, presence, draws, matches, prefetch, rooms}};
  Turns turns{{classes, shares, queues, matches, candidates}};
  Reservations reservations{
      {settings, clock, queues, tasks, nodes, polls, leases, draws, matches, rooms, turns}};
  Backlog backlog{{settings, clock, queues, nodes, tasks, presence, draws, reservations}};
  Refusals refusals{settings, clock, nodes, tasks, backlog};
  Dependencies dependencies{successors, sets, tasks, backlog};
  Stragglers stragglers{clock, nodes, sets, tasks};
  Lottery lottery{random, nodes, leases, draws, backlog};

  Placement placement{{shares, nodes, tasks, leases, planner, accounts, draws, matches, prefetch,
                       candidates, turns, reservations, backlog, dependencies}};
  Waits waits{{settings, clock, queues, tasks, nodes, polls, leases, presence, draws, rooms,
               reservations, backlog, dependencies}};
  Lifecycle lifecycle{{settings, clock, random, nodes, tasks, leases, draws, credits, prefetch,
                       backlog, refusals, dependencies}};
  Segments segments{sets, tasks, backlog};
  Audits audits{{settings, random, nodes, tasks, draws, backlog}};
  Verifier verifier{{clock, nodes, tasks, leases, planner, judge, disagreements, draws, credits,
                     prefetch, backlog, refusals, files, audits, lifecycle, segments}};
  Copies copies{
      {clock, nodes, sets, tasks, leases, planner, candidates, stragglers, lottery, verifier}};

  std::vector<TaskEntry*> restored;  ///< Used only until `start`.
};

Scheduler::Scheduler(Settings settings, Random& random)
    : parts_(std::make_unique<Parts>(std::move(settings), random)) {}
Scheduler::~Scheduler() = default;

/// Sets the time of the current step, and returns the parts.
Scheduler::Parts& Scheduler::at(Time now) {
  parts_->clock.set(now);
  return *parts_;
}

// --- Recovery

void Scheduler::restore(std::shared_ptr<Node> node) {
  add_handle(parts_->nodes.restore(std::move(node)));
}
void Scheduler::restore(std::shared_ptr<Set> set) { parts_->sets.restore(std::move(set)); }

void Scheduler::restore(std::shared_ptr<Task> task) {
  parts_->restored.push_back(&parts_->tasks.restore(std::move(task)));
}

void Scheduler::restore_offender(const Node& node) { parts_->nodes.remember_offender(node); }
void Scheduler::restore_failure(const TaskId& id) { parts_->dependencies.restore_failure(id); }
void Scheduler::restore_epoch(Epoch last) { parts_->leases.continue_after(last); }
void Scheduler::restore_last_id(const TaskId& last) { parts_->ids.continue_after(last); }

void Scheduler::start(Time now) {
  Parts& parts = at(now);
  parts.nodes.start();
  parts.presence.start();
  for (TaskEntry* const entry : std::exchange(parts.restored, {})) {
    const Task& task = *entry->record;
    parts.leases.restore(*entry);
    parts.files.track(*entry);
    parts.held.restore(task);
    parts.verifier.restore(task);
    parts.copies.restore(*entry);
    if (Refusals::needs_watching(task)) parts.refusals.watch(task.id);
    if (task.status == TaskStatus::verifying) continue;
    if (task.started == 0 && !task.spec->after.is_default()) {
      parts.dependencies.wait(*entry);
    } else {
      parts.backlog.restore(*entry);
    }
  }
  for (Handle node = 0; node < parts.nodes.handle_limit(); ++node) parts.leases.give_threads(node);
  parts.sets.start();
  parts.dependencies.start();
}

// --- Nodes

Result<NodePtr> Scheduler::register_node(Time now, Registration registration, bool again,
                                         bool is_leaving) {
  Parts& parts = at(now);
  std::optional<Handle> node = parts.nodes.find(registration.id);
  if (node && !again) {
    return fail(Code::conflict,
                "a node named " + registration.id.value +
                    " is already registered; to register again, it must use its own token");
  }
  if (!node && again) return no_such_node(registration.id);
  if (node) {
    // A tab that a task has crashed may register again before its lease expires.
    vacate(*node, /*may_have_crashed=*/!is_leaving);
    parts.matches.forget_registration(*node);
    parts.nodes.register_again(*node, std::move(registration));
    parts.matches.add_node(*node);
  } else {
    node = parts.nodes.add(std::move(registration));
    add_handle(*node);
  }
  return parts.nodes.share(*node);
}

Result<> Scheduler::remove_node(Time now, const NodeId& id) {
  Parts& parts = at(now);
  const std::optional<Handle> node = parts.nodes.find(id);
  if (!node) return no_such_node(id);
  vacate(*node, /*may_have_crashed=*/false);
  parts.candidates.remove_node(*node);
  parts.matches.remove_node(*node);
  parts.draws.remove_node(*node);
  parts.presence.remove_node(*node);
  parts.stragglers.forget_node(id);
  parts.nodes.remove(*node);
  return {};
}

/// Introduces a new node to the parts that keep data for each node.
void Scheduler::add_handle(Handle node) {
  parts_->polls.add_node(node);
  parts_->leases.add_node(node);
  parts_->presence.add_node(node);
  parts_->draws.add_node(node);
  parts_->matches.add_node(node);
  parts_->prefetch.add_node(node);
  parts_->rooms.add_node(node);
  parts_->candidates.add_node(node);
}

/// Takes everything from a node that belongs to its current registration.
void Scheduler::vacate(Handle node, bool may_have_crashed) {
  Parts& parts = *parts_;
  parts.reservations.release_node(node);
  while (!parts.leases.held_by(node).empty()) {
    const Epoch epoch = *parts.leases.held_by(node).begin();
    parts.lifecycle.abandon(epoch, may_have_crashed);
  }
  parts.refusals.forget_node(parts.nodes[node].id());
  parts.polls.reset_node(node);
}

Result<NodePtr> Scheduler::set_draining(Time now, const NodeId& id, bool draining) {
  Nodes& nodes = at(now).nodes;
  const std::optional<Handle> node = nodes.find(id);
  if (!node) return no_such_node(id);
  nodes.set_draining(*node, draining);
  return nodes.share(*node);
}

Result<NodePtr> Scheduler::set_offline(Time now, const NodeId& id) {
  Nodes& nodes = at(now).nodes;
  const std::optional<Handle> node = nodes.find(id);
  if (!node) return no_such_node(id);
  nodes.set_offline(*node);
  return nodes.share(*node);
}

Result<HeartbeatReply> Scheduler::heartbeat(Time now, const NodeId& id, const Telemetry& telemetry,
                                            std::span<const LeaseRef> leases) {
  Parts& parts = at(now);
  const std::optional<Handle> node = parts.nodes.find(id);
  if (!node) return no_such_node(id);
  parts.nodes.heartbeat(*node, telemetry);
  std::vector<LeaseRef> cancelled = parts.leases.renew_all(*node, leases);
  for (const Epoch epoch : parts.prefetch.to_recall(*node)) {
    cancelled.push_back({parts.leases.at(epoch).task.record->id, epoch});
    parts.lifecycle.take_back_prefetched(epoch, "it was recalled before it had started");
  }
  return HeartbeatReply{.node = parts.nodes.share(*node), .cancelled = std::move(cancelled)};
}

void Scheduler::wait_for_storage(Time now, const NodeId& id, StorageDelay delay) {
  Parts& parts = at(now);
  if (const auto node = parts.nodes.find(id)) parts.leases.wait_for_storage(*node, delay);
}

Result<> Scheduler::poll(PollId poll, const NodeId& id, std::uint32_t max, Time until) {
  const std::optional<Handle> node = parts_->nodes.find(id);
  if (!node) return no_such_node(id);
  parts_->nodes.note_poll(*node);
  parts_->polls.open(poll, *node, max, until);
  return {};
}

void Scheduler::end_poll(PollId poll) { parts_->polls.respond_if_open(poll); }

void Scheduler::end_polls(const NodeId& id) {
  if (const auto node = parts_->nodes.find(id)) parts_->polls.respond_to_node(*node);
}

void Scheduler::close_polls() { parts_->polls.close(); }

// --- Tasks

Result<TaskPtr> Scheduler::submit(Time now, TaskSpec&& spec, std::optional<TaskStatus> replaced) {
  Parts& parts = at(now);
  VCP_TRY(parts.queues.check_quota(spec.owner));
  VCP_TRY(parts.dependencies.check(spec, /*is_retry=*/replaced.has_value()));
  if (spec.segments && !spec.set) parts.segments.begin_run(spec);
  VCP_TRY(parts.sets.claim_position(spec, replaced));
  if (spec.segments && !spec.segment) Segments::begin_run_in_set(spec);
  require_features(spec);
  TaskEntry& entry = parts.tasks.create(std::move(spec));
  if (entry.record->spec->has_checkpoints()) {
    parts.tasks.edit(entry).stretches = first_stretch(*entry.record->spec);
  }
  if (entry.record->spec->after.is_default()) {
    parts.backlog.enqueue(entry);
  } else {
    parts.dependencies.wait(entry);
  }
  return entry.record.share();
}

TaskPtr Scheduler::resume(Time now, const TaskId& id, const Task& ended, Stretches progress) {
  Parts& parts = at(now);
  TaskEntry& entry = parts.tasks.at(id);
  continue_run_of(parts.tasks.edit(entry), ended, std::move(progress));
  if (entry.queue) parts.backlog.requeue(entry);
  if (Refusals::needs_watching(*entry.record)) parts.refusals.watch(id);
  return entry.record.share();
}

Result<TaskPtr> Scheduler::submit_reused(Time now, TaskSpec&& spec, const Task& equal,
                                         Reused reused, std::optional<TaskStatus> replaced) {
  Parts& parts = at(now);
  VCP_TRY(parts.sets.claim_position(spec, replaced));
  TaskEntry& entry = parts.tasks.create(std::move(spec));
  parts.lifecycle.complete_reused(entry, equal, std::move(reused));
  return entry.record.share();
}

TaskPtr Scheduler::complete_reused(Time now, const TaskId& id, const Task& equal, Reused reused) {
  TaskEntry* const entry = at(now).tasks.find_active(id);
  if (entry == nullptr || entry->record->status != TaskStatus::pending) return nullptr;
  parts_->lifecycle.complete_reused(*entry, equal, std::move(reused));
  return entry->record.share();
}

TaskPtr Scheduler::begin(Time now, const TaskId& id, TaskFiles files, Lineage lineage) {
  TaskEntry* const entry = at(now).tasks.find_active(id);
  if (entry == nullptr) return nullptr;
  parts_->dependencies.resolve(*entry, std::move(files), std::move(lineage));
  return entry->record.share();
}

Result<TaskPtr> Scheduler::report(Time now, const Report& report) {
  return at(now).verifier.report(report);
}

void Scheduler::take_back(Time now, const Lease& lease) {
  at(now).lifecycle.revoke(lease.epoch, "the lease never reached the node");
}

void Scheduler::note_late(Time now, const Report& report) { at(now).judge.judge_late(report); }

void Scheduler::verified(Time now, const TaskId& id, const Verdict& verdict) {
  at(now).verifier.verified(id, verdict);
}

void Scheduler::convict(Time now, Offence offence) {
  parts_->judge.count_later(offence);
  const Lease any{.node = offence.node, .granted_at = now};
  at(now).nodes.note_offence(any, std::move(offence));
}

void Scheduler::convict_departed(Time now, Node last, Offence offence) {
  parts_->judge.count_later(offence);
  at(now).nodes.note_offence_of_departed(std::move(last), std::move(offence));
}

void Scheduler::touch(Time now, const TaskId& id) {
  Tasks& tasks = at(now).tasks;
  if (TaskEntry* const entry = tasks.find_active(id)) tasks.edit(*entry);
}

Result<TaskPtr> Scheduler::cancel(Time now, const TaskId& id, std::string why) {
  if (TaskEntry* const entry = at(now).tasks.find_active(id)) {
    parts_->lifecycle.cancel(*entry, std::move(why));
    return entry->record.share();
  }
  const TaskPtr ended = find_task(id);
  if (!ended) return fail(Code::not_found, "no such task");
  return fail(Code::conflict,
              "the task has already ended with status " + std::string(to_string(ended->status)));
}

std::vector<TaskPtr> Scheduler::continue_runs(Time now) {
  Parts& parts = at(now);
  settle();  // This can complete a segment.
  return parts.segments.continue_runs();
}

/// Decides the tasks whose runs have changed in a way that their last report did not settle.
void Scheduler::settle() {
  parts_->verifier.settle_without_more_runs();
  parts_->copies.settle();
}

// --- Sets

SetPtr Scheduler::create_set(Time now, SetSpec spec) {
  return at(now).sets.create(std::move(spec));
}

Result<SetPtr> Scheduler::cancel_set(Time now, const SetId& id) {
  VCP_TRY(at(now).sets.cancel(id));
  cancel_abandoned();
  return find_set(id);
}

/// Cancels the next batch of tasks whose sets were cancelled.
void Scheduler::cancel_abandoned() {
  Parts& parts = *parts_;
  for (std::size_t i = 0; i < kMaxTasksPerStep && parts.sets.has_abandoned(); ++i) {
    Sets::Abandoned next = parts.sets.next_abandoned();
    parts.lifecycle.cancel(parts.tasks.at(next.task), std::move(next.why));
  }
}

Result<SetPtr> Scheduler::reopen_set(Time now, const SetId& id) {
  VCP_TRY(at(now).sets.reopen(id));
  return find_set(id);
}

void Scheduler::forget_set(const SetId& id) { parts_->sets.forget(id); }

// --- Time and placement

void Scheduler::set_clock_ahead(Duration ahead) { parts_->clock.set_ahead(ahead); }

void Scheduler::advance(Time now) {
  Parts& parts = at(now);
  parts.lifecycle.expire_leases();
  parts.nodes.advance();
  parts.presence.advance();
  parts.draws.advance([&parts](Handle node) { return parts.rooms.is_reserved(node); });
  parts.credits.advance();
  parts.backlog.advance();
  parts.judge.advance();
  parts.verifier.advance();
  while (auto next = parts.refusals.take_unschedulable()) {
    parts.lifecycle.give_up(next->task, next->reason, std::move(next->detail));
  }
  parts.prefetch.advance();
  parts.reservations.advance();
}

void Scheduler::place(Time now) {
  Parts& parts = at(now);
  settle();
  cancel_abandoned();
  for (std::size_t i = 0; i < kMaxTasksPerStep && parts.successors.has_released(); ++i) {
    auto stopped = parts.dependencies.process_released();
    if (stopped) parts.lifecycle.cancel(stopped->task, std::move(stopped->why));
  }
  parts.placement.place();
  parts.polls.respond_to_served();
  if (parts.polls.any_open()) {  // Copies get only the nodes that no queued task can use.
    parts.copies.start_due();
    parts.polls.respond_to_served();
  }
  parts.dependencies.admit_borrowers();
  parts.polls.respond_to_expired();
}

std::optional<Time> Scheduler::next_event() const {
  const Parts& parts = *parts_;
  std::optional<Time> first;
  if (parts.sets.has_abandoned() || parts.successors.has_released() ||
      parts.lifecycle.has_to_settle() || parts.copies.has_to_settle()) {
    first = parts.clock.now();
  }
  for (const std::optional<Time>& each :
       {parts.leases.next_event(), parts.nodes.next_event(), parts.polls.next_event(),
        parts.backlog.next_event(parts.polls.any_open()), parts.reservations.next_event(),
        parts.refusals.next_event(), parts.draws.next_event(), parts.verifier.next_event(),
        parts.polls.any_open() ? parts.stragglers.next_event() : std::nullopt}) {
    first = earlier(first, each);
  }
  if (!first) return std::nullopt;
  return parts.clock.to_wall(*first);
}

Changes Scheduler::take_changes(std::uint64_t commit) {
  Parts& parts = *parts_;
  Changes changes;
  parts.copies.observe();
  parts.files.prune();
  parts.held.publish(changes);
  parts.tasks.publish(changes, commit);
  parts.nodes.publish(changes, commit);  // Appends to the tasks' transitions.
  parts.sets.publish(changes, commit);
  parts.polls.publish(changes);
  parts.leases.publish(changes);
  parts.dependencies.publish(changes);
  parts.verifier.publish(changes);
  return changes;
}

// --- Queries

TaskPtr Scheduler::find_task(const TaskId& id) const { return parts_->tasks.find(id); }
SetPtr Scheduler::find_set(const SetId& id) const { return parts_->sets.find(id); }
bool Scheduler::is_awaited(const WorkId& id) const { return parts_->successors.is_awaited(id); }

bool Scheduler::is_cancelling() const {
  return parts_->sets.has_abandoned() || parts_->successors.has_released_failure();
}

NodePtr Scheduler::find_node(const NodeId& id) const {
  const std::optional<Handle> node = parts_->nodes.find(id);
  return node ? parts_->nodes.share(*node) : nullptr;
}

Counts Scheduler::counts() const {
  Counts counts = parts_->nodes.counts();
  counts.pending = parts_->tasks.count(TaskStatus::pending);
  counts.running = parts_->tasks.count(TaskStatus::running);
  counts.verifying = parts_->tasks.count(TaskStatus::verifying);
  counts.trust = parts_->judge.counts();
  counts.trust.spot_checks = parts_->planner.spot_checks();
  counts.trust.redraws = parts_->draws.all_redraws();
  parts_->audits.add_counts(counts.trust);
  return counts;
}

DemandSurvey Scheduler::survey_demand(const PoolOffer& pool) const {
  return begin_demand_survey({parts_->queues, parts_->tasks, parts_->nodes, parts_->leases,
                              parts_->draws, parts_->dependencies},
                             pool);
}

std::uint64_t Scheduler::nodes_joined_with(const TokenId& token) const {
  return parts_->nodes.families().size_of(token);
}

bool Scheduler::had_offender(const TokenId& token) const {
  return parts_->nodes.families().had_offender(token);
}

std::vector<NodeId> Scheduler::expired_nodes(Time now) const { return parts_->nodes.expired(now); }

WaitStatus Scheduler::wait_status(Time now, const TaskId& id) const {
  const TaskEntry* const entry = parts_->tasks.find_active(id);
  if (entry == nullptr) return {};
  WaitStatus status = parts_->waits.status_of(now, *entry);
  status.answers_differ = parts_->disagreements.is_open(id);
  status.is_answer_held = parts_->disagreements.is_held(id);
  return status;
}

std::vector<WaitReason> Scheduler::pending_reasons(Time now, std::span<const TaskId> ids) const {
  return parts_->waits.pending_reasons(now, ids);
}

std::uint64_t Scheduler::unjudged_bytes(const std::string& owner, const NodeId& except) const {
  return parts_->files.unjudged_bytes(owner, except);
}

bool Scheduler::needs_content(const NodeId& node, const Digest& content) const {
  const std::optional<Handle> handle = parts_->nodes.find(node);
  return handle && parts_->leases.needs_content(*handle, content);
}

bool Scheduler::uses_content(const std::string& owner, const Digest& content) const {
  return parts_->queues.uses_content(owner, content);
}

bool Scheduler::uses_content(const Digest& content) const {
  return parts_->queues.uses_content(content);
}

}  // namespace vcp::scheduler
