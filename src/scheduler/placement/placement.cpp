// SPDX-License-Identifier: Apache-2.0
// Placement: assigns pending tasks to the nodes that are waiting for work.
#include <algorithm>
#include <queue>
#include <unordered_set>

#include "replication/quorum.hpp"
#include "replication/trust.hpp"
#include "state.hpp"

namespace vcp::scheduler {
namespace {

/// How many nodes are sampled in the search for one that is unrelated to a task's other nodes.
constexpr std::size_t kMaxSamples = 32;

/// Flags for what a candidate has in common with the nodes already involved in a task.
constexpr int kSameRegion = 1;
constexpr int kSameOwner = 2;

/// A task class and the first of its queues that is eligible for placement.
struct ClassHead {
  QueueOrder at;
  TaskClass* task_class = nullptr;

  friend bool operator>(const ClassHead& a, const ClassHead& b) { return a.at > b.at; }
};

double memory_mb(const Node& node) { return node.registration.capabilities.memory_gb * 1024; }

}  // namespace

bool accepts_work(const Node& node) {
  return !node.offline && !node.draining && !node.in_cooldown && (!node.safe_mode || node.trial);
}

bool has_memory(const Node& node, const TaskSpec& spec) {
  return memory_mb(node) >= static_cast<double>(spec.memory_mb());
}

bool has_room(const Node& node, const TaskSpec& spec) {
  return node.slots_free() > 0 &&
         static_cast<double>(node.memory_with(spec.memory_mb())) <= memory_mb(node);
}

// --- Indexes

void Scheduler::State::mark_stale(NodeEntry& node) {
  if (std::exchange(node.stale, true)) return;
  stale_nodes.push_back(&node);
}

bool Scheduler::State::has_memory_for(const NodeEntry& node, const TaskClass& task_class) {
  const std::uint64_t needed = node.record->memory_with(task_class.memory_mb) + node.gang_mb;
  return static_cast<double>(needed) <= memory_mb(*node.record);
}

/// Updates the node's entries in the indexes of all task classes.
void Scheduler::State::refresh(NodeEntry& node) {
  node.stale = false;
  const bool ready = node.wanted > 0 && node.awaited_by == 0 && accepts_work(*node.record) &&
                     node.record->slots_free() > node.gang_slots;
  if (!ready && !node.ready) return;
  for (TaskClass* each : pending.indexed()) {
    if (ready && has_memory_for(node, *each)) {
      each->ready.put(node.handle, *node.record, node.region, node.version);
    } else {
      each->ready.erase(node.handle);
    }
  }
  node.ready = ready;
}

void Scheduler::State::refresh_stale() {
  while (!stale_nodes.empty()) {
    NodeEntry& node = *stale_nodes.back();
    stale_nodes.pop_back();
    refresh(node);
  }
}

void Scheduler::State::index_new_classes() {
  while (TaskClass* fresh = pending.take_unindexed()) {
    for (NodeEntry* node : by_handle) {
      if (node && node->ready && has_memory_for(*node, *fresh)) {
        fresh->ready.put(node->handle, *node->record, node->region, node->version);
      }
    }
  }
}

// --- Node selection

NodeEntry& Scheduler::State::choose(const Task& task, TaskClass& task_class) {
  if (task.verification().mode == VerificationMode::quorum) {
    return choose_unrelated(task, task_class);
  }
  return *by_handle[task_class.ready.choose(random, regions)];
}

/// Picks a random node, preferring first an owner and then a region not yet involved in the task.
NodeEntry& Scheduler::State::choose_unrelated(const Task& task, TaskClass& task_class) {
  std::vector<const Registration*> involved;
  const auto involve = [&](const NodeId& id) {
    if (const NodeEntry* node = find(id)) involved.push_back(&node->record->registration);
  };
  for (const Lease& lease : task.leases) involve(lease.node);
  for (const NodeResult& node_result : task.node_results) involve(node_result.lease.node);
  const auto overlap = [&](const NodeEntry& node) {
    const Registration& candidate = node.record->registration;
    int shared = 0;
    for (const Registration* other : involved) {
      if (other->owner == candidate.owner) shared |= kSameOwner;
      if (other->region == candidate.region) shared |= kSameRegion;
    }
    return shared;
  };
  const std::vector<Handle>& all = task_class.ready.all();
  const std::size_t start = random.below(all.size());
  NodeEntry* best = by_handle[all[start]];
  int least = overlap(*best);
  const auto consider = [&](std::size_t at) {
    NodeEntry* candidate = by_handle[all[at]];
    const int shared = overlap(*candidate);
    if (shared >= least) return;
    best = candidate;
    least = shared;
  };
  // Sample a few nodes. Scan all if there are only a few, or if no sample had an uninvolved owner.
  for (std::size_t i = 0; least > 0 && i < kMaxSamples && all.size() > kMaxSamples; ++i) {
    consider(random.below(all.size()));
  }
  const bool look_at_all = all.size() <= kMaxSamples || least >= kSameOwner;
  for (std::size_t i = 1; look_at_all && least > 0 && i < all.size(); ++i) {
    consider((start + i) % all.size());
  }
  return *best;
}

// --- Placement

/// Decides whether this node's result may be accepted without confirmation from other nodes.
bool Scheduler::State::trusts(const Task& task, const Node& node) {
  const Verification& asked = task.verification();
  if (asked.mode != VerificationMode::quorum || !asked.adaptive || !task.leases.empty() ||
      !task.node_results.empty() || task.spec->requirements.min_nodes > 1 || task.spec->segments) {
    return false;
  }
  const double checked = spot_check_probability(node.valid_in_a_row, settings.trusted_after);
  if (random.uniform() >= checked) return true;
  if (checked < 1) ++counts.trust.spot_checks;
  return false;
}

/// Chooses how to verify this node's result in `automatic` mode. The ranks of a gang run at the
/// same time, so a gang is always planned as a recheck, at the rate that its least trusted node
/// requires.
void Scheduler::State::plan(Task& task, const Node& node) {
  if (task.spec->verification.mode != VerificationMode::automatic) return;
  if (!task.coordinator_runs->empty()) return;  // All further results are compared with those runs.
  if (task.leases.empty() && std::ranges::none_of(task.node_results, &NodeResult::is_viable))
    task.plan.reset();
  const bool gang = task.spec->requirements.min_nodes > 1;
  if (task.plan && !gang) return;
  const auto all = static_cast<double>(counts.all_nodes());
  NodePool others;
  if (!gang && all > 1) {
    others.nodes = counts.all_nodes() - 1;
    others.error_rate = static_cast<double>(counts.error_nanos) * 1e-9 / all;
  }
  // Each segment of a run is another opportunity for a wrong result.
  const std::uint32_t segments = task.spec->segments.value_or(1);
  const PlanTerms terms{.recheck_cost = settings.recheck_cost,
                        .coalition = settings.coalition,
                        .trusted_after = segments > 1 ? UINT32_MAX : settings.trusted_after};
  const double max_wrong = task.spec->verification.max_wrong / segments;
  Plan made = choose_plan(track_record(node), others, terms, max_wrong).value();
  made.verification.distinct_owners = task.spec->verification.distinct_owners;
  if (!task.plan || made.verification.probability > task.plan->verification.probability) {
    task.plan = made;
  }
}

/// Leases a rank of the task to the node, with the next epoch.
void Scheduler::State::grant(TaskEntry& entry, NodeEntry& node, std::uint32_t rank) {
  Task& task = edit(entry);
  plan(task, *node.record);
  last_epoch = Epoch{std::to_underlying(last_epoch) + 1};
  issued_epoch = true;
  const Lease lease{.node = node.record->id(),
                    .epoch = last_epoch,
                    .rank = rank,
                    .granted_at = wall_clock(),
                    .trusted = trusts(task, *node.record)};
  task.leases.push_back(lease);
  ++task.started;
  hold(task, lease);
  regions[node.region].last_granted = ++grants;
  if (node.record->safe_mode) {
    edit(node, false).trial = false;
    node.trial = lease.epoch;
  }
  Offer offer{entry.record, lease, leases.at(lease.epoch).deadline + ahead};
  const auto open =
      std::ranges::find_if(node.polls, [this](PollId each) { return polls.at(each).wanted > 0; });
  if (open == node.polls.end()) {
    node.undelivered.push_back(std::move(offer));
    return forget_poller(node);
  }
  OpenPoll& poll = polls.at(*open);
  if (poll.offers.empty()) served_polls.push_back(*open);
  add_offer(node, poll, std::move(offer));
}

/// Leases the task to the chosen nodes: either all of its initial nodes, or one additional node.
void Scheduler::State::start(TaskEntry& entry, const std::vector<NodeEntry*>& chosen) {
  const bool continuing = entry.queue->continuing;
  const std::uint32_t ranks = entry.record->spec->requirements.min_nodes;
  const std::uint32_t first = chosen.size() == 1 ? *next_rank_to_run(*entry.record) : 0;
  dequeue(entry);
  borrowers.remove(entry.record->id);
  for (std::uint32_t i = 0; i < chosen.size(); ++i) grant(entry, *chosen[i], (first + i) % ranks);
  set_status(entry, TaskStatus::running);
  if (!continuing) {
    pending.charge(*entry.owner, inverse_priority(*entry.record->spec),
                   static_cast<std::uint32_t>(chosen.size()));
  }
  enqueue(entry);  // The task may need another replica.
}

bool Scheduler::State::is_polling(const NodeEntry& node) const {
  return node.wanted > 0 || (node.polling_until && *node.polling_until >= now);
}

/// Removes a queue's excluded nodes from its class's index until they are next refreshed.
void Scheduler::State::set_aside(const Queue& queue) {
  for (const NodeId& id : queue.excluded) {
    NodeEntry* node = find(id);
    if (!node || !queue.task_class->ready.contains(node->handle)) continue;
    queue.task_class->ready.erase(node->handle);
    mark_stale(*node);
  }
  if (queue.excluded_owners.empty()) return;
  const std::vector<Handle> ready = queue.task_class->ready.all();
  for (const Handle handle : ready) {
    NodeEntry& node = *by_handle[handle];
    const std::string& owner = node.record->registration.owner;
    if (!std::ranges::binary_search(queue.excluded_owners, owner)) continue;
    queue.task_class->ready.erase(handle);
    mark_stale(node);
  }
}

/// Returns the nodes that could run a queue's tasks and are between two polls. Using them means
/// that a gang does not have to wait until all its nodes poll at the same time.
std::vector<NodeEntry*> Scheduler::State::recent_pollers_for(const Queue& queue) {
  std::vector<NodeEntry*> suitable;
  for (auto at = recent_pollers.begin(); at != recent_pollers.end();) {
    NodeEntry& node = *by_handle[*at++];
    if (node.wanted > 0 || !is_polling(node)) {
      forget_poller(node);
    } else if (node.awaited_by == 0 && accepts_work(*node.record) &&
               has_memory_for(node, *queue.task_class) &&
               meets(*node.record, queue.task_class->ready.constraints()) &&
               node.record->slots_free() > node.gang_slots &&
               !std::ranges::binary_search(queue.excluded, node.record->id())) {
      suitable.push_back(&node);
    }
  }
  return suitable;
}

/// Places the first task of a queue. Returns false if too few ready nodes can run it.
bool Scheduler::State::place_first(Queue& queue) {
  TaskEntry& entry = tasks.at(queue.tasks.front());
  ReadyNodes& ready = queue.task_class->ready;
  const bool reserving =
      std::ranges::find(reservations, entry.record->id, &Reservation::task) != reservations.end();
  if (reserving || ready.size() + (queue.width > 1 ? recent_pollers.size() : 0) < queue.width)
    return false;
  set_aside(queue);
  std::vector<NodeEntry*> more;
  if (queue.width > 1 && ready.size() < queue.width) more = recent_pollers_for(queue);
  std::vector<NodeEntry*> chosen;
  if (ready.size() + more.size() >= queue.width) {
    while (chosen.size() < queue.width && ready.size() > 0) {
      chosen.push_back(&choose(*entry.record, *queue.task_class));
      if (chosen.size() < queue.width) ready.erase(chosen.back()->handle);
    }
    const std::size_t missing = queue.width - chosen.size();
    chosen.insert(chosen.end(), more.begin(), more.begin() + static_cast<std::ptrdiff_t>(missing));
  }
  for (NodeEntry* node : chosen) mark_stale(*node);
  if (!chosen.empty()) start(entry, chosen);
  refresh_stale();
  return !chosen.empty();
}

void Scheduler::State::place() {
  refresh_stale();
  index_new_classes();
  serve_reservations();
  refresh_stale();

  std::priority_queue<ClassHead, std::vector<ClassHead>, std::greater<>> turns;
  std::unordered_set<const Queue*> passed_over;  // Queues whose first task could not be placed.
  const auto take_turn = [&](TaskClass& task_class) {
    if (task_class.ready.size() == 0) return;
    const auto next = std::ranges::find_if(task_class.heads, [&](const QueueOrder& head) {
      return !passed_over.contains(head.queue);
    });
    if (next != task_class.heads.end()) turns.push({*next, &task_class});
  };
  for (TaskClass* each : pending.indexed()) take_turn(*each);
  while (!turns.empty()) {
    const ClassHead turn = turns.top();
    turns.pop();
    TaskClass& task_class = *turn.task_class;
    // Earlier placements may have reordered the queue or used up the nodes.
    if (task_class.ready.size() > 0 && task_class.heads.contains(turn.at) &&
        !place_first(*turn.at.queue)) {
      passed_over.insert(turn.at.queue);
    }
    index_new_classes();
    take_turn(task_class);
  }
  for (const PollId poll : std::exchange(served_polls, {})) {
    const auto open = polls.find(poll);
    if (open != polls.end()) respond(open);
  }
}

void Scheduler::place(Time now) {
  State& state = *state_;
  state.set_time(now);
  state.cancel_given_up();
  state.process_released();
  state.place();
  state.admit_borrowers();
  while (const auto poll = state.poll_ends.take_due(state.now)) {
    state.respond(state.polls.find(*poll));
  }
}

WaitStatus Scheduler::wait_status(Time now, const TaskId& id, std::uint64_t eligible,
                                  std::uint64_t with_room) const {
  WaitStatus wait_status;
  const auto found = state_->tasks.find(id);
  if (found == state_->tasks.end() || is_final(found->second.record->status)) return wait_status;
  const TaskEntry& entry = found->second;
  const Task& task = *entry.record;
  if (task.status != TaskStatus::pending) {
    wait_status.waiting_for =
        task.status == TaskStatus::verifying ? WaitReason::verification : WaitReason::result;
    for (const Lease& lease : task.leases) {
      if (state_->leases.at(lease.epoch).preparing) wait_status.preparing.push_back(lease.epoch);
    }
    return wait_status;
  }
  for (const WorkId& before : task.spec->after->work) {
    if (!state_->is_open(before)) continue;
    wait_status.waiting_for = WaitReason::other_tasks;
    if (state_->find(SetId{before.bytes})) {
      wait_status.sets_before.push_back({before.bytes});
    } else {
      wait_status.tasks_before.push_back({before.bytes});
    }
  }
  if (wait_status.waiting_for == WaitReason::other_tasks) return wait_status;
  wait_status.position = state_->pending.position(task);
  const auto reservation = std::ranges::find(state_->reservations, id, &Reservation::task);
  std::optional<Time> backs_off_until = state_->backing_off.of(id);
  if (backs_off_until) *backs_off_until += state_->ahead;
  if (backs_off_until > now) {
    wait_status.waiting_for = WaitReason::back_off;
    wait_status.until = backs_off_until;
  } else if (eligible < (entry.queue ? entry.queue->width : 1)) {
    wait_status.waiting_for = WaitReason::eligible_nodes;
  } else if (entry.queue && !entry.queue->listed) {
    wait_status.waiting_for = WaitReason::quota;
  } else if (reservation != state_->reservations.end()) {
    wait_status.waiting_for = WaitReason::reservation;
    wait_status.nodes_reserved = reservation->nodes.size();
  } else if (with_room == 0) {
    wait_status.waiting_for = WaitReason::free_slots;
  } else {
    wait_status.waiting_for =
        state_->reservations.empty() ? WaitReason::turn : WaitReason::reservation;
  }
  return wait_status;
}

}  // namespace vcp::scheduler
