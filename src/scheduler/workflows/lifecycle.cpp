// SPDX-License-Identifier: Apache-2.0
#include "lifecycle.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>
#include <vector>

#include "stretches/progress.hpp"
#include "stretches/resumption.hpp"
#include "vcp/model/history.hpp"
#include "vcp/model/node_defaults.hpp"
#include "verification/rules/claims.hpp"
#include "verification/rules/quorum.hpp"

namespace vcp::scheduler {
namespace {

/// The delays of a task with checkpoints whose owner has no room for its state.
constexpr Duration kLeastQuotaWait = std::chrono::seconds(1);
constexpr Duration kMaxQuotaWait = std::chrono::hours(1);

/// Marks conflicting results as inconclusive when a gang restarts before its referee has run. This
/// keeps them on record, so that the referee still runs later.
void keep_disagreements(Task& task) {
  const std::vector<std::uint32_t> ranks = contested_ranks(task);
  for (NodeResult& node_result : task.node_results) {
    if (node_result.is_viable() && std::ranges::binary_search(ranks, node_result.lease.rank)) {
      node_result.judgement = Judgement::inconclusive;
    }
  }
}

/// Lets a loss stand for its outage, if the one that does so now is on a node that had lost the
/// task before. A task that keeps killing the same nodes then still reaches `poison_nodes`.
void prefer_new_node(std::vector<Attempt>& failures, const Attempt& loss) {
  if (failures.empty() || failures.back().outcome != loss.outcome) return;
  if (std::ranges::count(failures, failures.back().node, &Attempt::node) > 1)
    failures.back() = loss;
}

// --- Nodes that end during a task; see docs/internals/placement.md

/// A task that was cut short asks for this multiple of the time that it had.
constexpr int kTimeGrowth = 4;

/// The least that a task asks for once it has outlasted the whole life of a node.
constexpr Duration kLeastAfterWholeLife = std::chrono::minutes(5);

Duration life_of(const Node& node) {
  return std::chrono::seconds(node.registration.life_sec.value_or(0));
}

/// Returns for how long a node counts as new, and for how long as ending.
Duration margin_of(const Node& node) {
  return std::max<Duration>(life_of(node) / 10, node_defaults::kStartTime);
}

/// A time limit may be far above what the task takes, so asking for all of it at once would strand
/// a short task that merely began too late.
Duration time_to_ask_for(const Lease& lease, const Node& node, Time now) {
  const Time end = std::min(node.ends_at.value_or(now), now);  // Pre-emption may come first.
  const Duration had = std::clamp(end - lease.granted_at, Duration::zero(), life_of(node));
  const Duration of_new_node = life_of(node) - margin_of(node);
  if (had >= of_new_node) return std::max(kTimeGrowth * had, kLeastAfterWholeLife);
  return std::min(std::max(kTimeGrowth * had, margin_of(node)), of_new_node);
}

/// Returns whether the node was last heard of shortly before the end that it has declared.
bool has_reached_its_end(const Node& node, Duration heartbeat_interval) {
  return node.time_left && *node.time_left <= margin_of(node) + heartbeat_interval;
}

/// Makes the task insist on a node with more time than the lease had. The lease's node must have
/// reached its end. `now` is the time of the wall clock.
void insist_on_more_time(Task& task, const Lease& lease, const Node& node, Time now) {
  const Duration asked = std::min(time_to_ask_for(lease, node, now), time_limit(task));
  const auto whole_seconds = std::chrono::ceil<std::chrono::seconds>(asked).count();
  TimeNeed need = *task.time_need;
  need.seconds = std::max(need.seconds, static_cast<std::uint32_t>(whole_seconds));
  // Otherwise a cheat could keep all honest nodes with a time limit away, by feigning its own end.
  if (replication_of(task).is_verified()) {
    need.parties.push_back(node.party());
    sort_unique(need.parties);
  }
  task.time_need = std::move(need);
}

}  // namespace

// --- Ending tasks

void Lifecycle::complete(TaskEntry& entry) { end(entry, TaskStatus::completed); }

void Lifecycle::complete_reused(TaskEntry& entry, const Task& equal, Reused reused) {
  Task& task = parts_.tasks.edit(entry);
  std::ranges::copy_if(
      equal.node_results, std::back_inserter(task.node_results),
      [](const NodeResult& node_result) { return node_result.judgement == Judgement::accepted; });
  task.assembled = equal.assembled;
  task.plan = equal.plan;
  if (equal.checks.is_confirmed_by_rerun()) task.checks.confirm_by_rerun();
  if (equal.checks.has_skipped_draw()) task.checks.skip_draw();
  task.stretches = equal.stretches;
  task.reused = std::move(reused);
  complete(entry);
}

void Lifecycle::fail(TaskEntry& entry, RunStatus reason, std::string detail) {
  Task& task = parts_.tasks.edit(entry);
  task.reason = reason;
  task.detail = std::move(detail);
  end(entry, TaskStatus::failed);
}

void Lifecycle::give_up(TaskEntry& entry, RunStatus reason, std::string detail) {
  if (!has_its_quorum(*entry.record)) return fail(entry, reason, std::move(detail));
  spare(entry);
}

/// Stops looking for nodes for a task that has its quorum.
void Lifecycle::spare(TaskEntry& entry) {
  const Task& task = parts_.tasks.edit(entry);
  parts_.tasks.set_status(entry, task.leases.empty() ? TaskStatus::pending : TaskStatus::running);
  to_settle_.push_back(task.id);
}

void Lifecycle::cancel(TaskEntry& entry, std::string why) {
  Task& task = parts_.tasks.edit(entry);
  task.reason = RunStatus::cancelled;
  task.detail = std::move(why);
  end(entry, TaskStatus::cancelled);
}

void Lifecycle::end(TaskEntry& entry, TaskStatus status) {
  Task& task = parts_.tasks.edit(entry);
  parts_.backlog.dequeue(entry);
  if (task.stretches && status != TaskStatus::completed) note_resumable(task, parts_.nodes);
  const bool is_cancelled = status == TaskStatus::cancelled;
  parts_.leases.end_all(entry, is_cancelled ? std::string_view(task.detail) : "the task had ended");
  parts_.draws.forget(entry);
  parts_.refusals.forget(task.id);
  parts_.dependencies.forget(task.id);
  task.progress.reset();
  if (status != TaskStatus::failed) task.aborted_run.reset();
  if (task.stretches) close_stretches(task);
  parts_.tasks.set_status(entry, status);
}

// --- Retrying tasks

void Lifecycle::fail_attempt(TaskEntry& entry, const Lease& lease, RunStatus outcome,
                             std::string detail) {
  charge(entry, lease, outcome, std::move(detail), {});
}

/// Makes a task and a node pay for a lease without a result, then retries or fails the task. The
/// caller fills in the circumstances that only the live lease knows.
setbacks::Charge Lifecycle::charge(TaskEntry& entry, const Lease& lease, RunStatus outcome,
                                   std::string detail, setbacks::Circumstances circumstances) {
  using setbacks::Charge;
  parts_.refusals.follow_clock(entry);
  parts_.leases.note_end(entry, lease, outcome, detail);
  Task& task = parts_.tasks.edit(entry);
  const Attempt attempt{lease.node, lease.epoch, outcome, std::move(detail)};
  if (circumstances.has_started && setbacks::is_error_of_node(task, attempt)) {
    parts_.nodes.note_error(lease.node);
    // The time limit may be too short for any node, so a timeout counts only if the task completes.
    if (outcome != RunStatus::timeout) parts_.nodes.note_failure(lease.node);
  }
  if (!is_deterministic(outcome)) parts_.credits.note_drop(entry, lease.node);
  circumstances.now = parts_.clock.wall_clock();
  circumstances.is_transient = is_on_transient_node(lease);
  circumstances.was_cut_short = outcome == RunStatus::node_lost && !circumstances.is_transient &&
                                circumstances.has_started && note_if_cut_short(entry, lease);
  const Charge due = setbacks::charge_for(task, lease, attempt, circumstances, parts_.settings);
  if (due != Charge::retry && due != Charge::nothing) {
    parts_.refusals.note_drop(entry, lease.node, /*is_loss=*/due == Charge::transient_loss);
  }
  if (due == Charge::retry) task.failures.push_back(attempt);
  if (due == Charge::same_outage) prefer_new_node(task.failures, attempt);
  if (due == Charge::preemption) ++task.excused_losses;

  if ((due == Charge::retry || due == Charge::same_outage) && retries_exhausted(entry)) {
    give_up(entry, outcome, attempt.detail);
  } else if (due == Charge::retry) {
    retry(entry);
  } else if (due == Charge::unfit_node) {
    requeue(entry, back_off(parts_.refusals.note_error(entry, attempt)));
  } else {
    run_again(entry);
  }
  return due;
}

bool Lifecycle::retries_exhausted(const TaskEntry& entry) const {
  return setbacks::retries_exhausted(*entry.record, parts_.settings,
                                     [&] { return parts_.backlog.has_other_nodes(entry); });
}

void Lifecycle::retry(TaskEntry& entry) {
  const Duration longest = back_off(entry.record->failures.size() - 1);
  // Wait between half and all of the delay, so that tasks that failed together retry separately.
  const double part = 0.5 + parts_.random.uniform() / 2;
  requeue(entry, std::chrono::round<Duration>(longest * part));
}

void Lifecycle::hand_back(TaskEntry& entry, const Lease& lease, const Report& report) {
  parts_.leases.note_end(entry, lease, RunStatus::handed_back, report.detail);
  parts_.credits.note_drop(entry, lease.node);
  parts_.refusals.note_drop(entry, lease.node,
                            /*is_loss=*/report.unfit && is_on_transient_node(lease));
  if (lease.copy) return run_again(entry);
  if (!report.unfit) note_if_cut_short(entry, lease);
  if (setbacks::placements_exhausted(*entry.record, parts_.settings)) {
    parts_.refusals.wait_for_fit_node(entry);
  }
  // The delay doubles each time, because the cause may persist.
  requeue(entry, back_off(parts_.refusals.note_hand_back(entry, report)));
}

void Lifecycle::wait_for_quota(TaskEntry& entry, const Lease& lease, const Report& report) {
  parts_.leases.note_end(entry, lease, RunStatus::handed_back, report.detail);
  // The node keeps its seat, because new draws would select those that forge a smaller state.
  if (Task& task = parts_.tasks.edit(entry); task.stretches && !is_fetching_state(task)) {
    edit_stretches(task, [&](Stretches& stretches) {
      stretches.seats.push_back(parts_.nodes.seat_of(lease));
    });
  }
  const std::uint32_t doublings = std::min(parts_.refusals.note_hand_back(entry, report), 20U);
  requeue(entry, std::min(kLeastQuotaWait * (std::int64_t{1} << doublings), kMaxQuotaWait));
}

/// Returns whether the lease has ended because its node's time is up.
bool Lifecycle::note_if_cut_short(TaskEntry& entry, const Lease& lease) {
  const Node& node = *parts_.nodes.find_record(lease.node);
  if (lease.copy || !has_reached_its_end(node, parts_.settings.heartbeat_interval)) return false;
  insist_on_more_time(parts_.tasks.edit(entry), lease, node, parts_.clock.wall_clock());
  return true;
}

bool Lifecycle::is_on_transient_node(const Lease& lease) const {
  return parts_.nodes.find_record(lease.node)->is_transient();
}

Duration Lifecycle::back_off(std::size_t doublings) const {
  const std::int64_t factor = std::int64_t{1} << std::min<std::size_t>(doublings, 20);
  return std::min<Duration>(parts_.settings.retry_backoff * factor,
                            parts_.settings.max_retry_backoff);
}

void Lifecycle::revoke(Epoch epoch, std::string why) {
  const LiveLease* const lease = parts_.leases.find(epoch);
  if (lease == nullptr) return;
  TaskEntry& entry = lease->task;
  parts_.leases.note_end(entry, parts_.leases.record_of(epoch), RunStatus::node_lost,
                         std::move(why));
  parts_.leases.end(epoch);
  run_again(entry);
}

void Lifecycle::take_back_prefetched(Epoch epoch, std::string why) {
  TaskEntry& entry = parts_.leases.at(epoch).task;
  const Handle node = parts_.leases.at(epoch).node;
  parts_.leases.note_end(entry, parts_.leases.record_of(epoch), RunStatus::handed_back,
                         std::move(why));
  parts_.leases.end(epoch);
  parts_.prefetch.note_return(node);
  if (entry.ticket.task_class().quorums) parts_.draws.keep(entry, node);
  const Task& task = *entry.record;
  parts_.tasks.set_status(entry, task.leases.empty() ? TaskStatus::pending : TaskStatus::running);
  parts_.backlog.requeue(entry);  // Another replica keeps its place in a line.
  if (is_stalled(task)) parts_.refusals.watch(task.id);
}

void Lifecycle::abandon(Epoch epoch, bool may_have_crashed) {
  TaskEntry& entry = parts_.leases.at(epoch).task;
  const Lease lease = parts_.leases.record_of(epoch);
  parts_.credits.note_drop(entry, lease.node);
  parts_.refusals.note_drop(entry, lease.node, may_have_crashed && is_on_transient_node(lease));
  note_if_cut_short(entry, lease);
  revoke(epoch, "the node restarted, left or was removed");
}

void Lifecycle::expire_leases() {
  while (const auto epoch = parts_.leases.take_expired()) {
    const LiveLease live = parts_.leases.at(*epoch);
    const Lease lease = parts_.leases.record_of(*epoch);
    parts_.leases.end(*epoch);
    const bool is_overdue = live.deadline >= live.limit;
    const setbacks::Charge paid = charge(
        live.task, lease, is_overdue ? RunStatus::timeout : RunStatus::node_lost,
        is_overdue ? "the node had sent no result well after the time limit"
                   : "the lease expired without a heartbeat from the node",
        {.shares_outage = live.shares_outage, .has_started = is_overdue || live.has_started()});
    if (paid == setbacks::Charge::retry || paid == setbacks::Charge::preemption) {
      parts_.leases.note_outage(*live.task.record);
    }
  }
}

/// Queues a task again after `delay`, because a run produced no usable result.
void Lifecycle::requeue(TaskEntry& entry, Duration delay) {
  Task& task = parts_.tasks.edit(entry);
  const Replication policy = replication_of(task);
  if (policy.is_gang() && !has_its_quorum(task)) restart_gang(entry);
  parts_.refusals.follow_clock(entry);
  const bool awaits_fit_node =
      setbacks::end_of_wait_for_fit_node(task, parts_.settings) > parts_.clock.wall_clock();
  if (!awaits_fit_node && setbacks::placements_exhausted(task, parts_.settings)) {
    return give_up(
        entry, RunStatus::node_lost,
        "it was assigned " + std::to_string(recent_leases(task)) + " times without a result");
  }
  if (seeks_confirmation(task) && !parts_.backlog.has_other_nodes(entry)) return spare(entry);
  parts_.backlog.back_off(entry, parts_.clock.now() + delay);
  task.progress.reset();
  parts_.tasks.set_status(entry, task.leases.empty() ? TaskStatus::pending : TaskStatus::running);
  if (is_stalled(task)) parts_.refusals.watch(task.id);
}

/// Discards the leases and viable results of all ranks, because a gang only ever runs as a whole.
void Lifecycle::restart_gang(TaskEntry& entry) {
  Task& task = parts_.tasks.edit(entry);
  parts_.leases.end_all(entry, "another rank did not finish");
  if (replication_of(task).has_referee()) keep_disagreements(task);
  std::vector<EndedLease> discarded;
  std::vector<AttemptLog> logs;
  for (const NodeResult& node_result : task.node_results) {
    if (!node_result.is_viable()) continue;
    discarded.push_back({node_result.lease, node_result.reported_at, node_result.outcome,
                         "the result was discarded, because all ranks must run again"});
    logs.push_back(log_of(node_result.lease.epoch, *node_result.result));
    for (const Payload* payload : node_result.result->payloads()) {
      parts_.tasks.drop_content(task, *payload->content);
    }
  }
  std::erase_if(task.node_results, [](const NodeResult& each) { return each.is_viable(); });
  add_ended_leases(task, discarded);
  add_logs(task, std::move(logs));
}

}  // namespace vcp::scheduler
