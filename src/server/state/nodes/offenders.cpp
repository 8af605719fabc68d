// SPDX-License-Identifier: Apache-2.0
#include "offenders.hpp"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>

#include "vcp/model/replication.hpp"

namespace vcp::server {

void Offenders::add(const model::Node& node) {
  if (node.contradicted() == 0) return;
  const MutexLock lock(mutex_);
  Time& caught_at = caught_[node.id()][node.registered_at];
  caught_at = std::max(caught_at, node.caught_at);
  ++version_;
}

void Offenders::add_refuted(const TaskId& task) {
  const MutexLock lock(mutex_);
  refuted_.insert(task);
  ++version_;
}

void Offenders::forget(const model::Node& node) {
  const MutexLock lock(mutex_);
  const auto named = caught_.find(node.id());
  if (named == caught_.end()) return;
  named->second.erase(node.registered_at);
  if (named->second.empty()) caught_.erase(named);
}

bool Offenders::may_doubt(const std::function<bool(const NodeId&)>& may_have_run) const {
  const SharedLock lock(mutex_);
  return !refuted_.empty() ||
         std::ranges::any_of(caught_, [&](const auto& entry) { return may_have_run(entry.first); });
}

bool Offenders::is_suspect(const model::Task& task) const {
  if (empty() || task.checks.is_confirmed_by_rerun() || task.evidence() != nullptr) return false;
  if (task.was_found(model::CheckOutcome::right)) return false;
  if (task.was_found(model::CheckOutcome::wrong)) return true;
  if (task.status != model::TaskStatus::completed && task.status != model::TaskStatus::failed) {
    return false;
  }
  const model::Replication policy = model::replication_of(task);
  // Nobody could repeat a training run, and an anonymous one must not reveal its nodes.
  if (policy.pools()) return false;
  if (task.stretches && rests_on_caught_node(task, task.stretches->verified)) return true;

  const SharedLock lock(mutex_);
  if (refuted_.contains(task.reused ? task.reused->task : task.id)) return true;
  const auto is_accepted = [](const model::NodeResult& answer) {
    return answer.judgement == model::Judgement::accepted;
  };
  const auto was_needed = [&](std::uint32_t rank) VCP_REQUIRES_SHARED(mutex_) {
    const auto is_sound = [&](const model::NodeResult& answer) VCP_REQUIRES_SHARED(mutex_) {
      return is_accepted(answer) && answer.lease.rank == rank && !answer.on_probation &&
             !was_caught_after(answer.lease);
    };
    return task.coordinator_run(rank) == nullptr &&
           std::cmp_less(std::ranges::count_if(task.node_results, is_sound), policy.replicas);
  };
  const auto is_doubtful = [&](const model::NodeResult& answer) VCP_REQUIRES_SHARED(mutex_) {
    // A task without verification takes the word even of a node that is on probation.
    const bool was_known = answer.on_probation && caught_.contains(answer.lease.node);
    return is_accepted(answer) && (was_known || was_caught_after(answer.lease)) &&
           was_needed(answer.lease.rank);
  };
  return std::ranges::any_of(task.node_results, is_doubtful);
}

bool Offenders::rests_on_caught_node(const model::Task& task,
                                     const model::VerifiedPart& verified) const {
  const SharedLock lock(mutex_);
  const auto was_caught = [this](const model::Voucher& each) VCP_REQUIRES_SHARED(mutex_) {
    return (each.on_probation && caught_.contains(each.node)) ||
           was_caught_after({.node = each.node, .granted_at = each.held_at, .screened = true});
  };
  return std::ranges::any_of(verified.vouchers, was_caught) ||
         may_have_forgotten_offender(task, verified);
}

/// Returns whether the task's list of vouchers is full, and a node that it may have dropped from
/// that list was caught since.
bool Offenders::may_have_forgotten_offender(const model::Task& task,
                                            const model::VerifiedPart& verified) const {
  const auto& vouchers = verified.vouchers;
  if (vouchers.size() < model::kMaxVouchers) return false;
  // A resumed task has vouchers that are older than itself.
  const Time begun = std::min(task.created_at, vouchers.front().held_at);
  for (const auto& [name, nodes] : caught_) {
    for (const auto& [registered_at, caught_at] : nodes) {
      if (registered_at <= vouchers.back().held_at && caught_at >= begun) return true;
    }
  }
  return false;
}

/// Returns whether the holder of the lease was caught later.
bool Offenders::was_caught_after(const model::Lease& lease) const {
  const auto named = caught_.find(lease.node);
  if (named == caught_.end()) return false;
  const auto later = named->second.upper_bound(lease.granted_at);
  if (later == named->second.begin()) return false;
  const Time caught_at = std::prev(later)->second;
  // Releases up to 0.3.0 did not record the time, so any of their leases may have come before it.
  return caught_at == Time() ? !lease.screened : lease.granted_at <= caught_at;
}

}  // namespace vcp::server
