// SPDX-License-Identifier: Apache-2.0
#include "resumption.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "progress.hpp"
#include "vcp/model/replication.hpp"

namespace vcp::scheduler {
namespace {

/// Returns the nodes that have the task now. A new draw would give colluders another chance.
std::vector<Seat> seats_to_keep(const Task& task, const Nodes& nodes) {
  const Replication policy = replication_of(task);
  std::vector<Seat> seats;
  const auto add = [&](const Seat& seat) {
    const Node* const node = nodes.find_record(seat.node);
    if (node == nullptr || node->is_on_probation() || seats.size() == policy.replicas) return;
    if (std::ranges::count(seats, seat.node, &Seat::node) == 0) seats.push_back(seat);
  };
  for (const Seat& seat : task.stretches->seats) add(seat);
  for (const NodeResult& claim : task.node_results) {
    if (claim.is_viable()) add(nodes.seat_of(claim.lease));
  }
  for (const Lease& lease : task.leases) add(nodes.seat_of(lease));
  // The last team may have lost its leases to the very limit that ends the task.
  for (const NodeId& id : task.stretches->team) {
    const Node* const node = nodes.find_record(id);
    if (node == nullptr || node->registered_at > task.stretches->verified.at) continue;
    add({.node = id, .held_at = node->registered_at});
  }
  return seats;
}

/// Records how far apart the checkpoints have been so far, which a replay needs to know.
void note_earlier_interval(VerifiedPart& part, std::uint64_t gas) {
  const std::uint64_t count = part.checks.verified.count;
  const std::uint64_t noted =
      part.earlier_intervals.empty() ? 0 : part.earlier_intervals.back().last;
  if (count > noted) part.earlier_intervals.push_back({.gas = gas, .last = count});
}

}  // namespace

void note_resumable(Task& task, const Nodes& nodes) {
  const Stretches& now = *task.stretches;
  if (now.resumable || !now.verified.state) return;
  auto progress = std::make_shared<Stretches>();
  progress->verified = now.verified;
  progress->interval_ms = now.interval_ms;
  progress->seats = seats_to_keep(task, nodes);
  progress->team = now.team;
  progress->rollback_point = now.rollback_point;
  progress->planned_teams = now.planned_teams;
  progress->wrong = now.wrong;
  progress->first_task =
      now.first_task.value_or(task.spec->repetition->random_from.value_or(task.id));
  edit_stretches(task, [&](Stretches& stretches) { stretches.resumable = std::move(progress); });
}

void continue_run_of(Task& task, const Task& ended, Stretches progress) {
  const std::uint64_t interval = ended.spec->checkpoint_interval();
  if (task.spec->checkpoint_interval() != interval) {
    note_earlier_interval(progress.verified, interval);
    if (progress.rollback_point) note_earlier_interval(*progress.rollback_point, interval);
    progress.interval_ms = first_stretch(*task.spec).interval_ms;
  }
  progress.until_gas = end_of_next_stretch(*task.spec, progress);
  task.stretches = std::move(progress);
  task.plan = ended.plan;
  if (ended.checks.has_skipped_draw()) task.checks.skip_draw();
  for (const NodeResult& claim : ended.node_results) {
    if (claim.judgement == Judgement::disputed) task.node_results.push_back(claim);
  }
  // Retries are counted afresh, but a stretch with a refuted claim must still be checked whole.
  const auto refuted = std::ranges::find(ended.failures, RunStatus::refuted, &Attempt::outcome);
  if (refuted != ended.failures.end()) task.failures.push_back(*refuted);
}

}  // namespace vcp::scheduler
