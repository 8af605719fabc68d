// SPDX-License-Identifier: Apache-2.0
#include "verified_work.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "rules/claims.hpp"
#include "stretches/logs.hpp"
#include "stretches/progress.hpp"
#include "stretches/resumption.hpp"
#include "vcp/base/check.hpp"
#include "vcp/model/history.hpp"
#include "vcp/model/protocol/log_cut.hpp"

namespace vcp::scheduler {
namespace {

/// A task keeps the logs of this many failed attempts from before its verified state.
constexpr std::size_t kMaxEarlierLogs = 32;

/// Adds the node of a claim. Its time of registration tells it from earlier nodes of its name.
void add_voucher(std::vector<model::Voucher>& vouchers, const NodeResult& claim,
                 Time registered_at) {
  const Lease& lease = claim.lease;
  const auto known = std::ranges::find_if(vouchers, [&](const model::Voucher& each) {
    return each.node == lease.node && each.held_at >= registered_at;
  });
  if (known != vouchers.end()) {
    known->on_probation = known->on_probation || claim.on_probation;
    return;
  }
  if (vouchers.size() == kMaxVouchers) {  // Nodes on probation are the last to be forgotten.
    vouchers.erase(std::ranges::min_element(vouchers, {}, &model::Voucher::on_probation));
  }
  vouchers.push_back(
      {.node = lease.node, .held_at = lease.granted_at, .on_probation = claim.on_probation});
  if (lease.holder) vouchers.back().joined_with = lease.holder->joined_with;
}

/// Returns the nodes that keep the task when it has reached `gas`. Without verification, that only
/// saves a download, so the task does not wait for a node that has paused early.
std::vector<Seat> seats_at(const Task& task, std::uint64_t gas, const Nodes& nodes) {
  const Replication policy = replication_of(task);
  std::vector<Seat> seats;
  if (!policy.is_verified() && gas < task.stretches->until_gas) return seats;
  for (const NodeResult& claim : task.node_results) {
    const bool counts = claim.is_viable() && !(claim.on_probation && policy.is_verified());
    if (!counts || seats.size() == policy.replicas) continue;
    seats.push_back(nodes.seat_of(claim.lease));
  }
  return seats;
}

/// Returns what a claim says beyond the end of a paused run that it confirms.
std::shared_ptr<const TaskResult> rest_of(const NodeResult& claim, const TaskResult& paused) {
  const std::size_t passed = paused.claim->checkpoints.size();
  VCP_CHECK(passed <= checkpoints_of(claim).size());
  const std::span<const Checkpoint> later = checkpoints_of(claim).subspan(passed);
  auto rest = std::make_shared<TaskResult>(*claim.result);
  rest->claim = StretchClaim{.checkpoints = {later.begin(), later.end()},
                             .state = claim.result->claim->state};
  rest->execution_time_ms -= time_for(claim, passed);
  protocol::assign_log(*rest, after(kept_log_of(paused), kept_log_of(*rest)));
  return rest;
}

/// Removes the claims that a paused run covers, and that part of the others. Only the leases that
/// ended early enter the history, which would otherwise hold nothing but stretches.
void consume_claims(Task& task, const TaskResult& paused) {
  std::vector<Epoch> consumed;
  std::vector<EndedLease> early;
  for (NodeResult& claim : task.node_results) {
    if (!claim.is_viable()) continue;
    if (intervals_of(claim) > paused.claim->checkpoints.size()) {
      claim.result = rest_of(claim, paused);
      continue;
    }
    consumed.push_back(claim.lease.epoch);
    VCP_CHECK(!checkpoints_of(claim).empty());
    if (checkpoints_of(claim).back().gas >= task.stretches->until_gas) continue;
    early.push_back({claim.lease, claim.reported_at, RunStatus::paused,
                     "the node handed over its state before the end of the stretch"});
  }
  const auto is_consumed = [&](Epoch epoch) { return std::ranges::count(consumed, epoch) > 0; };
  std::erase_if(task.node_results,
                [&](const NodeResult& each) { return is_consumed(each.lease.epoch); });
  add_ended_leases(task, early);
  if (!task.history || task.history->logs.empty()) return;
  auto history = std::make_shared<TaskHistory>(*task.history);
  std::vector<AttemptLog>& logs = history->logs;
  std::erase_if(logs, [&](const AttemptLog& log) { return is_consumed(log.epoch); });
  while (logs.size() > kMaxEarlierLogs) logs.erase(logs.begin());
  task.history = std::move(history);
}

/// Resets everything that limits how often a task is tried, because it has made progress.
void forget_setbacks(Task& task) {
  task.failures.clear();
  task.drops = {};
  task.time_need = {};
  task.transient_losses = task.excused_losses = 0;
  task.handed_back_by.reset();
  task.aborted_run.reset();
}

}  // namespace

/// Returns the task's progress with a further verified range, apart from its state and log.
Stretches VerifiedWork::with_range(const Task& task, std::span<const Checkpoint> checkpoints,
                                   std::size_t intervals, const VerifiedRange& range) {
  const Replication policy = replication_of(task);
  const bool rests_on_nodes = !range.is_all_rerun(intervals);
  Stretches stretches = *task.stretches;
  VerifiedPart& verified = stretches.verified;
  if (rests_on_nodes && policy.check != Replication::Check::none && !stretches.rollback_point) {
    stretches.rollback_point = verified;
  }
  CheckRecord& checks = verified.checks;
  const std::uint64_t before = checks.verified.count;
  for (const Checkpoint& checkpoint : checkpoints) checks.verified.add(checkpoint);
  verified_.push_back(
      {.task = task.id, .first = before, .list = {checkpoints.begin(), checkpoints.end()}});
  if (const std::size_t end = std::min(range.rerun_end, intervals); range.rerun_begin < end) {
    checks.note_rerun({.first = before + range.rerun_begin + 1, .last = before + end});
  }
  std::uint32_t votes = 0;
  for (const NodeResult& claim : range.vouchers) {
    if (claim.on_probation && policy.votes() && rests_on_nodes) continue;
    const NodePtr node = nodes_.holder_of(claim.lease);
    checks.note_node(claim.lease.node, node ? node->registration.owner : "");
    if (rests_on_nodes) add_voucher(verified.vouchers, claim, node ? node->registered_at : Time());
    ++votes;
  }
  if (rests_on_nodes) checks.note_votes(votes);
  note_time(stretches, range.vouchers, intervals);
  ++verified.stretches;
  verified.at = clock_.wall_clock();
  stretches.rerun.reset();
  return stretches;
}

void VerifiedWork::advance(Task& task, const TaskResult& paused, const VerifiedRange& range) {
  VCP_CHECK(has_end_state(paused));
  const StretchClaim& reached = *paused.claim;
  Stretches stretches = with_range(task, reached.checkpoints, reached.checkpoints.size(), range);
  VerifiedPart& verified = stretches.verified;
  verified.state = end_state_of(paused);
  verified.log = joined(std::move(verified.log), kept_log_of(paused));
  stretches.started_before = task.started;
  stretches.seats = seats_at(task, verified.gas(), nodes_);
  consume_claims(task, paused);
  // A claim that is still open must be met by one that ends at the same place.
  if (!has_open_claims(task)) {
    stretches.until_gas = end_of_next_stretch(*task.spec, stretches);
  }
  task.stretches = std::move(stretches);
  forget_setbacks(task);
  task.updated_at = clock_.wall_clock();
}

void VerifiedWork::add_ending(Task& task, const VerifiedRange& range) {
  const std::vector<NodeResult> endings = open_claims(task);
  VCP_CHECK(!endings.empty());
  // A retry with a higher limit runs these intervals again, because none has left a state.
  if (endings.front().outcome != RunStatus::ok) note_resumable(task, nodes_);
  const std::size_t intervals = intervals_of(endings.front());
  Stretches stretches = with_range(task, checkpoints_of(endings.front()), intervals, range);
  const KeptLog earlier_log = std::exchange(stretches.verified.log, {});
  for (NodeResult& ending : task.node_results) {
    if (!ending.is_viable()) continue;
    auto whole = std::make_shared<TaskResult>(*ending.result);
    whole->execution_time_ms = stretches.verified.time_used_ms;
    prepend_log(*whole, earlier_log);
    ending.result = std::move(whole);
  }
  if (stretches.verified.checks.is_all_rerun()) task.checks.confirm_by_rerun();
  task.stretches = std::move(stretches);
}

void VerifiedWork::roll_back(Task& task) {
  VCP_CHECK(task.stretches->rollback_point && !has_open_claims(task));
  Stretches stretches = *task.stretches;
  const VerifiedPart given_up = std::exchange(stretches.verified, *stretches.rollback_point);
  stretches.rollback_point.reset();
  // The checks stay on record, and no node can keep the task going by being caught.
  stretches.verified.leased_ms = given_up.leased_ms;
  stretches.verified.checks.disputes = given_up.checks.disputes;
  stretches.verified.checks.audits = given_up.checks.audits;
  stretches.until_gas = end_of_next_stretch(*task.spec, stretches);
  verified_.push_back({.task = task.id, .first = stretches.verified.checks.verified.count});
  task.stretches = std::move(stretches);
}

void VerifiedWork::give_up_state(Task& task) {
  edit_stretches(task, [&](Stretches& stretches) {
    const auto keep_seat = [&](const Lease& lease) {
      if (std::ranges::count(stretches.seats, lease.node, &Seat::node) > 0) return;
      stretches.seats.push_back(nodes_.seat_of(lease));
    };
    for (const Lease& lease : task.leases) keep_seat(lease);
    for (const NodeResult& claim : open_claims(task)) keep_seat(claim.lease);
    if (!stretches.rollback_point || stretches.rollback_point->state == stretches.verified.state) {
      stretches.rollback_point = VerifiedPart();
    }
    stretches.rerun.reset();
    stretches.started_before = task.started;
  });
  std::erase_if(task.node_results, [](const NodeResult& each) { return each.is_viable(); });
  roll_back(task);
}

void VerifiedWork::publish(Changes& changes) {
  if (!verified_.empty()) changes.checkpoints.swap(verified_);
}

}  // namespace vcp::scheduler
