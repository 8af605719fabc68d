// SPDX-License-Identifier: Apache-2.0
// Checks the tasks and nodes that readers see, and how a task changed or ended in one step.
#include <algorithm>

#include "promises.hpp"
#include "scheduler/verification/invariants.hpp"
#include "task_facts.hpp"
#include "trust.hpp"

namespace vcp::sim {

using model::Lease;
using model::Node;
using model::NodeResult;
using model::Task;
using model::TaskStatus;

void Promises::check_counts() {
  scheduler::Counts counted;
  for (const auto& [id, task] : now_.tasks) {
    counted.pending += task->status == TaskStatus::pending ? 1 : 0;
    counted.running += task->status == TaskStatus::running ? 1 : 0;
    counted.verifying += task->status == TaskStatus::verifying ? 1 : 0;
  }
  const scheduler::Counts told = parts_->consumers.statistics.read().active;
  require(told.pending == counted.pending && told.running == counted.running &&
              told.verifying == counted.verifying && told.all_nodes() == now_.nodes.size(),
          "the statistics do not agree with the records");
}

void Promises::check_nodes() {
  std::map<NodeId, std::uint32_t> leases;
  std::map<NodeId, std::uint64_t> memory;
  std::set<Epoch> epochs;
  for (const auto& [id, task] : now_.tasks) {
    for (const Lease& lease : task->leases) {
      require(epochs.insert(lease.epoch).second, "two live leases have ", lease.epoch);
      require(now_.nodes.contains(lease.node), "a lease of a node that is gone");
      ++leases[lease.node];
      memory[lease.node] += task->spec->limits.memory_mb;
    }
  }
  for (const auto& [id, node] : now_.nodes) {
    require(node->leases == leases[id] && node->reserved_mb == memory[id],
            "slots or memory of node ", id, " leaked");
    require(node->leases <= node->registration.slots &&
                static_cast<double>(node->memory_with(0)) <=
                    node->registration.capabilities.memory_gb * 1024,
            "node ", id, " has more than fits");
  }
}

void Promises::check_quotas() {
  running_.clear();
  // The coordinator confirms a quorum that no node can, without waiting for a place in the quota.
  // It also assembles a gang then whose quorums have done without their confirmation.
  std::map<std::string, std::uint64_t> stepped_in;
  for (const auto& [id, task] : now_.tasks) {
    if (task->status != TaskStatus::pending) ++running_[task->spec->owner];
    if (task->status == TaskStatus::verifying &&
        (task->checks.is_referee_called() || task->stretches ||
         (is_gang(*task) && replication_of(*task).votes()))) {
      ++stepped_in[task->spec->owner];
    }
  }
  for (const auto& [owner, policy] : settings_.owners) {
    require(running_[owner] - stepped_in[owner] <= policy.max_running, "more tasks of ", owner,
            " run than may");
  }
}

void Promises::check_task(const Task& task) {
  require(task.leases.empty() == (task.status != TaskStatus::running), task,
          " has leases that do not go with its state");
  std::set<NodeId> nodes;
  for (const Lease& lease : task.leases) {
    require(nodes.insert(lease.node).second, task, " has two leases of one node");
    require(lease.rank < task.spec->requirements.min_nodes, "there is no such rank");
  }
  if (is_gang(task) && task.status == TaskStatus::running) check_gang(task);
  check_copies(task);
}

/// Copies are few, are only for tasks that allow them, and use up no retry.
void Promises::check_copies(const Task& task) {
  const model::Replication policy = model::replication_of(task);
  const bool allowed = !task.spec->copy_group.is_default() && !is_gang(task);
  // A plan can change, and may have had up to five replicas.
  const std::uint32_t most = (policy.max_wrong ? 5 : policy.replicas) + 3;
  require(task.copies->started <= (allowed ? most : 0), task, " has too many copies");
  require(task.leases.empty() || !std::ranges::all_of(task.leases, &Lease::spare), task,
          " runs only as spare copies");
}

/// All of a gang runs or has answered, on as many nodes, or none of it does.
void Promises::check_gang(const Task& task) {
  std::map<std::uint32_t, std::set<NodeId>> ranks;
  std::size_t runs = 0;
  const auto count = [&](const Lease& lease) {
    ++runs;
    ranks[lease.rank].insert(lease.node);
  };
  std::ranges::for_each(task.leases, count);
  for (const NodeResult& node_result : task.node_results) {
    if (node_result.is_viable()) count(node_result.lease);
  }
  require(ranks.size() == task.spec->requirements.min_nodes, task, ": a gang is not whole");
  std::set<NodeId> nodes;
  for (const auto& [rank, those] : ranks) nodes.insert(those.begin(), those.end());
  require(nodes.size() == runs, task, ": a gang has two runs on one node");
}

/// What happened to the task since the last look may have happened.
void Promises::check_step(const Task* before, const Task& task) {
  Task none{};
  if (before == nullptr && task.stretches && task.stretches->first_task) {
    // A resumed task begins with the convictions of its earlier attempts.
    std::ranges::remove_copy_if(task.node_results, std::back_inserter(none.node_results),
                                &NodeResult::is_viable);
    none.failures = task.failures;
  }
  const Task& old = before == nullptr ? none : *before;
  note(std::to_underlying(task.status));
  note(task.started);
  const std::string invariant(scheduler::invariants::broken_between(old, task));
  require(invariant.empty(), task, ": ", invariant);
  for (const NodeResult& node_result : task.node_results) {
    if (has_answer(old, node_result.lease.epoch)) continue;
    const Lease* lease = find_lease(old, node_result.lease.epoch);
    require(lease != nullptr && lease->node == node_result.lease.node &&
                lease->rank == node_result.lease.rank &&
                lease->trusted >= node_result.lease.trusted,
            task, " took an answer of a stale ", node_result.lease.epoch);
  }
  for (const model::Attempt& attempt : task.failures) {
    const Epoch epoch = attempt.epoch;
    if (has_attempt(old, epoch)) continue;
    const Lease* const lease = find_lease(old, epoch);
    require(lease != nullptr || has_answer(old, epoch), task, " counts a failure of a stale ",
            epoch);
    require(lease == nullptr || !lease->copy || is_final(task.status), task,
            " counts a copy as a retry");
  }
  std::uint32_t granted = 0;
  for (const Lease& lease : task.leases) {
    if (find_lease(old, lease.epoch) != nullptr) continue;
    ++granted;
    check_grant(task, lease);
  }
  require(task.started == old.started + granted, task, " miscounts its attempts");
}

void Promises::check_grant(const Task& task, const Lease& lease) {
  note(std::to_underlying(lease.epoch));
  asking_[lease.node] = 0;  // the answer is on its way
  require(offered_.empty() || lease.epoch > *offered_.rbegin(), lease.epoch,
          " was given before, or after a later one");
  const auto node = now_.nodes.find(lease.node);
  const auto old = before_.nodes.find(lease.node);
  if (node == now_.nodes.end() || old == before_.nodes.end()) return;
  const auto refuses = [](const Node& each) { return each.draining || each.offline; };
  require(!refuses(*node->second) || !refuses(*old->second), "a lease for node ", lease.node,
          ", which takes none");
  const model::Constraints& wanted = *task.spec->requirements.constraints;
  const model::Registration& has = node->second->registration;
  require(wanted.regions.empty() ||
              std::ranges::find(wanted.regions, has.region) != wanted.regions.end(),
          task, " was placed in another region");
  require(!wanted.require_gpu || has.capabilities.gpu_available, task,
          " was placed on a node without a GPU");
}

// --- Ends

void Promises::check_end(const Task& task) {
  require(is_final(task.status), task, " is neither active nor has it ended");
  require(task.leases.empty(), task, " ended with live leases");
  require((task.status == TaskStatus::completed) != task.reason.has_value(), task,
          " ended without a reason, or completed with one");
  // StretchPromises knows the truth about a task with checkpoints.
  const auto broken = task.stretches ? std::nullopt : broken_trust(task, liars_);
  if (broken) require(false, task, ": ", *broken);
  check_copies(task);
  if (task.status != TaskStatus::completed) return;
  for (std::uint32_t rank = 0; rank < task.spec->requirements.min_nodes; ++rank) {
    check_accepted(task, rank);
  }
  require(is_gang(task) == (task.assembled != nullptr), task, " was not put together");
}

/// The result is an answer that was accepted.
void Promises::check_accepted(const Task& task, std::uint32_t rank) {
  const NodeResult* accepted = task.accepted(rank);
  require(accepted != nullptr, task, " completed without an accepted answer");
  if (accepted == nullptr) return;
  if (!is_gang(task)) {
    require(task.result() == accepted->result.get(), task, " shows another answer");
  }
}

void Promises::require_all_ended() {
  if (now_.tasks.empty()) return;
  require(false, now_.tasks.size(), " tasks never end, the first: ", *now_.tasks.begin()->second);
}

}  // namespace vcp::sim
