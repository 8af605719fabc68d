// SPDX-License-Identifier: Apache-2.0
#include "draws.hpp"

#include <algorithm>
#include <utility>

#include "counter.hpp"
#include "vcp/scheduler/constraints.hpp"
#include "verification/rules/quorum.hpp"

namespace vcp::scheduler {
namespace {

/// A mesh is small if it has at most this many nodes beyond those that a task runs on.
constexpr std::size_t kSpareNodesOfSmallMesh = 2;

/// After this many drawn nodes were given up, a task takes any node that is ready.
constexpr std::uint32_t kMaxRedraws = 3;

/// However short the tasks are, a busy node may need this long to ask for the next one.
constexpr Duration kShortestUsualWait{100};

/// The longest time between two looks at a line.
constexpr Duration kMaxReviewInterval{5'000};

}  // namespace

// --- Nodes

void Draws::add_node(Handle node) {
  if (node >= lines_.size()) lines_.resize(node + 1);
  parts_.accounts.add_node(node);
}

void Draws::remove_node(Handle node) {
  give_up(node);
  due_.erase(node);
  parts_.accounts.remove_node(node);
}

void Draws::update(Handle node, TaskClass& task_class, bool is_ready) {
  const Node& record = parts_.nodes[node];
  DrawPool& pool = task_class.quorums->pool;
  if (parts_.presence.is_present(node) && has_memory(record, task_class.memory_mb) &&
      meets(record, task_class.ready.constraints())) {
    parts_.accounts.put(node, *task_class.quorums, is_ready);
    if (is_ready && !lines_[node].tasks.empty()) due_.insert(node);
  } else if (pool.contains(node)) {
    pool.erase(node);
    give_up(node, &task_class);
  }
}

// --- Drawing

bool Draws::governs(const TaskEntry& entry) const {
  const Quorums* const quorums = entry.ticket.task_class.quorums.get();
  if (quorums == nullptr || quorums->pool.is_one_party()) return false;
  const Task& task = *entry.record;
  const Replication policy = replication_of(task);
  if (policy.is_gang() && !policy.votes()) return false;
  const std::size_t runs = std::max(policy.width, 2U);
  return quorums->pool.members().size() > runs + kSpareNodesOfSmallMesh &&
         redraws(task.id) < kMaxRedraws;
}

std::optional<Handle> Draws::choose_first(const TaskClass& task_class) {
  const Quorums& quorums = *task_class.quorums;
  const ReadyNodes& ready = task_class.ready;
  const auto is_ready = [&ready](Handle node) { return ready.contains(node); };
  const auto is_due = [&](Handle node) {
    return is_ready(node) && parts_.accounts.may_open(node, quorums);
  };
  if (const auto node = quorums.pool.draw(parts_.random, ready.all(), is_due)) return node;
  if (!quorums.pool.is_mostly_ready()) return std::nullopt;
  return quorums.pool.draw(parts_.random, ready.all(), is_ready);
}

std::optional<Handle> Draws::draw(const Task& task, const QueueKey& key) {
  const DrawPool& pool = key.task_class->quorums->pool;
  const auto is_allowed = [&](Handle node) { return !key.excludes(parts_.nodes[node]); };
  const std::vector<std::string> involved = parts_.nodes.owners_involved(task);
  // Other owners are preferred only while they could do the work that this brings them.
  if (2 * pool.weight(involved).all >= pool.weight().all) {
    const auto is_unrelated = [&](Handle node) {
      return is_allowed(node) &&
             !std::ranges::binary_search(involved, parts_.nodes[node].registration.owner);
    };
    if (const auto node = pool.draw(parts_.random, pool.members(), is_unrelated)) return node;
  }
  return pool.draw(parts_.random, pool.members(), is_allowed);
}

const std::vector<Handle>& Draws::draw_gang(const TaskEntry& gang,
                                            const std::vector<Handle>& reserved) {
  const Queue& queue = *gang.queue;
  const DrawPool& pool = queue.task_class->quorums->pool;
  State& state = tasks_[gang.record->id];
  if (!state.wait) state.wait = begin_wait(queue);
  // Its nodes are reserved only after `gang_patience`, and need not keep a slot free before.
  const bool is_late =
      parts_.clock.now() >= state.wait->since + 2 * parts_.settings.gang_patience &&
      is_overdue(gang, *state.wait, state.wait->since);
  std::vector<Handle> nodes = std::move(state.wait->nodes);
  std::erase_if(nodes, [&](Handle node) {
    if (std::ranges::find(reserved, node) != reserved.end()) return false;
    return !pool.contains(node) || (is_late && !queue.task_class->ready.contains(node));
  });
  if (is_late) {
    state.wait = begin_wait(queue);
    ++state.redraws;
    ++all_redraws_;
  }
  const auto is_new = [&](Handle node) {
    return !queue.excludes(parts_.nodes[node]) && std::ranges::find(nodes, node) == nodes.end();
  };
  while (nodes.size() < queue.width) {
    const std::optional<Handle> node = pool.draw(parts_.random, pool.members(), is_new);
    if (!node) break;
    nodes.push_back(*node);
  }
  return state.wait->nodes = std::move(nodes);
}

// --- Lines

Draws::Wait Draws::begin_wait(const QueueKey& key) const {
  const Quorums& quorums = *key.task_class->quorums;
  const std::uint64_t turnover =
      std::max<std::uint64_t>(quorums.account->open, quorums.pool.members().size());
  return {.since = parts_.clock.now(),
          .account = quorums.account,
          .closed_limit = quorums.account->closed + 2 * turnover,
          .excluded_owners = key.excluded_owners};
}

void Draws::line_up(TaskEntry& entry, Handle node, const QueueKey& key) {
  State& state = tasks_[entry.record->id];
  state.wait = begin_wait(key);
  state.wait->nodes = {node};
  state.is_in_line = true;
  ++entry.ticket.task_class.pending;
  if (lines_[node].tasks.empty())
    reviews_.set(parts_.clock.now() + parts_.settings.min_draw_wait, node);
  lines_[node].tasks.push_back(&entry);
  const bool is_within_quota = hold_quota(entry, state);
  VCP_CHECK(is_within_quota);
}

/// Counts a pending task as running. Otherwise the owner's next task would take its place in the
/// quota, and only a node that is always idle could complete a quorum.
bool Draws::hold_quota(const TaskEntry& entry, State& state) {
  if (state.holds_quota || entry.record->status != TaskStatus::pending) return true;
  Owner& owner = entry.ticket.owner;
  if (owner.running >= owner.policy.max_running) return false;
  parts_.queues.count(owner, TaskStatus::running, 1);
  state.holds_quota = true;
  return true;
}

std::optional<Handle> Draws::awaited_node(const TaskEntry& entry) const {
  const State* const state = find(entry.record->id);
  if (state == nullptr || !state->is_in_line) return std::nullopt;
  return state->wait->nodes.front();
}

bool Draws::stays_in_line(TaskEntry& entry, const QueueKey& key) {
  const std::optional<Handle> node = awaited_node(entry);
  if (!node) return false;
  const bool stays = key.width == 1 && !key.excludes(parts_.nodes[*node]) &&
                     hold_quota(entry, tasks_.at(entry.record->id));
  if (!stays) leave_line(entry);
  return stays;
}

void Draws::leave_line(TaskEntry& entry) {
  if (!entry.ticket.task_class.quorums) return;
  undrawn_.erase(entry.record->id);
  const std::optional<Handle> node = awaited_node(entry);
  if (!node) return;
  State& state = tasks_.at(entry.record->id);
  state.is_in_line = false;
  state.wait.reset();
  if (std::exchange(state.holds_quota, false)) {
    parts_.queues.count(entry.ticket.owner, TaskStatus::running, -1);
  }
  adjust(entry.ticket.task_class.pending, -1);
  std::deque<TaskEntry*>& line = lines_[*node].tasks;
  line.erase(std::ranges::find(line, &entry));
  if (line.empty()) reviews_.drop(*node);
}

std::optional<Handle> Draws::take_due_node() {
  if (due_.empty()) return std::nullopt;
  return due_.extract(due_.begin()).value();
}

TaskEntry* Draws::first_in_line(Handle node) const {
  return lines_[node].tasks.empty() ? nullptr : lines_[node].tasks.front();
}

TaskEntry* Draws::take_undrawn() {
  return undrawn_.empty() ? nullptr : undrawn_.extract(undrawn_.begin()).mapped();
}

/// Empties the node's line, or takes the tasks of one class out of it.
void Draws::give_up(Handle node, const TaskClass* only) {
  const std::deque<TaskEntry*> line = lines_[node].tasks;
  for (TaskEntry* const entry : line) {
    if (only != nullptr && &entry->ticket.task_class != only) continue;
    leave_line(*entry);
    ++tasks_.at(entry->record->id).redraws;
    ++all_redraws_;
    undrawn_.emplace(entry->record->id, entry);
  }
}

/// A wait is measured against the rest of the mesh, and never against the task's other replica,
/// whose node could then force a new draw by answering at once.
bool Draws::is_overdue(const TaskEntry& entry, const Wait& wait, Time last_progress) const {
  const Quorums& quorums = *entry.ticket.task_class.quorums;
  const Duration waited = parts_.clock.now() - wait.since;
  if (waited < parts_.settings.min_draw_wait) return false;
  if (wait.account->closed >= wait.closed_limit) return true;
  if (parts_.clock.now() - last_progress >= time_limit(*entry.record)) return true;
  // The fewer nodes are ready, the more a new draw would favour those that always are.
  const double ready = quorums.pool.weight(wait.excluded_owners).ready_part();
  const Duration usual_wait = quorums.account->closed == 0
                                  ? parts_.settings.min_draw_wait
                                  : std::max(2 * quorums.account->typical_run, kShortestUsualWait);
  return waited * (ready * ready * ready) >= usual_wait;
}

void Draws::advance() {
  while (const auto node = reviews_.take_due(parts_.clock.now())) {
    const Line& line = lines_[*node];
    const TaskEntry& first = *line.tasks.front();
    const Wait& wait = *tasks_.at(first.record->id).wait;
    if (is_overdue(first, wait, std::max(wait.since, line.last_served))) {
      give_up(*node);
      parts_.presence.suspend(*node);
      parts_.nodes.add_credit(*node, -kCreditPerDrop);
      continue;
    }
    const Duration pause = std::min((parts_.clock.now() - wait.since) / 4, kMaxReviewInterval);
    reviews_.set(
        parts_.clock.now() + std::max(pause, parts_.settings.min_draw_wait / 4 + Duration(1)),
        *node);
  }
}

std::optional<Time> Draws::next_event() const {
  return undrawn_.empty() ? reviews_.next() : parts_.clock.now();
}

// --- Tasks

void Draws::note_start(const TaskEntry& entry, Handle node) {
  Quorums* const quorums = entry.ticket.task_class.quorums.get();
  if (quorums == nullptr) return;
  State& state = tasks_[entry.record->id];
  if (state.is_in_line) {
    lines_[node].last_served = parts_.clock.now();
  } else {
    state.wait.reset();
  }
  if (entry.record->started > 0) return;
  state.account = quorums->account;
  state.first_node = node;
  parts_.accounts.open(node, *quorums);
  ++quorums->open;
}

void Draws::note_progress(const TaskId& id) {
  if (const auto found = tasks_.find(id); found != tasks_.end()) found->second.redraws = 0;
}

void Draws::forget(const TaskEntry& entry) {
  Quorums* const quorums = entry.ticket.task_class.quorums.get();
  if (quorums == nullptr) return;
  const auto state = tasks_.extract(entry.record->id);
  if (!state || !state.mapped().account) return;
  parts_.accounts.close(state.mapped().first_node, *state.mapped().account);
  adjust(quorums->open, -1);
}

std::uint32_t Draws::redraws(const TaskId& id) const {
  const State* const state = find(id);
  return state == nullptr ? 0 : state->redraws;
}

const Draws::State* Draws::find(const TaskId& id) const {
  if (tasks_.empty()) return nullptr;
  const auto found = tasks_.find(id);
  return found == tasks_.end() ? nullptr : &found->second;
}

}  // namespace vcp::scheduler
