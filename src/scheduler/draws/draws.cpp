// SPDX-License-Identifier: Apache-2.0
#include "draws.hpp"

#include <algorithm>
#include <utility>

#include "vcp/base/check.hpp"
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
  release_kept(node, kCreditPerDrop);
  give_up(node);
  due_.erase(node);
  parts_.accounts.remove_node(node);
}

void Draws::update(Handle node, TaskClass& task_class, bool suits, bool is_ready) {
  DrawPool& pool = task_class.quorums->pool;
  if (suits && parts_.presence.is_present(node)) {
    return parts_.accounts.put(node, *task_class.quorums, is_ready);
  }
  if (pool.contains(node)) release_kept(node, kCreditPerDrop);
  pool.erase(node);
  give_up(node, &task_class);  // A class that was split may have tasks there without the node.
}

void Draws::note_ready(Handle node) {
  if (!lines_[node].tasks.empty()) due_.insert(node);
}

// --- Drawing

bool Draws::governs(const TaskEntry& entry) const {
  const Quorums* const quorums = entry.ticket.task_class().quorums.get();
  if (quorums == nullptr || quorums->pool.is_one_party()) return false;
  const Task& task = *entry.record;
  const Replication policy = replication_of(task);
  if (policy.is_gang() && !policy.votes()) return false;
  const std::size_t runs = std::max(policy.width, 2U);
  return quorums->pool.members().size() > runs + kSpareNodesOfSmallMesh &&
         redraws(task.id) < kMaxRedraws;
}

std::optional<Handle> Draws::choose_first(
    const TaskClass& task_class, const std::function<std::optional<Start>(Handle)>& start_on) {
  const Quorums& quorums = *task_class.quorums;
  const auto draw_among = [&](auto admits) {
    return quorums.pool.draw(parts_.random, task_class.openings.all(), admits);
  };
  for (const Start start : {Start::at_once, Start::prefetched}) {
    if (task_class.openings.is_empty(start)) continue;
    const auto is_due = [&](Handle node) {
      return parts_.accounts.may_open(node, quorums) && start_on(node) == start;
    };
    if (const std::optional<Handle> node = draw_among(is_due)) return node;
  }
  if (!quorums.pool.is_mostly_ready()) return std::nullopt;
  return draw_among([&](Handle node) { return start_on(node).has_value(); });
}

std::optional<Handle> Draws::draw(const Task& task, const QueueKey& key) {
  const DrawPool& pool = key.task_class().quorums->pool;
  const auto is_allowed = [&](Handle node) { return !key.excludes(parts_.nodes[node]); };
  if (const State* const state = find(task.id)) {
    for (const Handle node : state->kept) {
      if (pool.contains(node) && is_allowed(node)) return node;
    }
  }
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
  const DrawPool& pool = queue.task_class().quorums->pool;
  State& state = tasks_[gang.record->id];
  if (!state.wait) state.wait = begin_wait(queue);
  // Its nodes are reserved only after `gang_patience`, and need not keep a slot free before.
  const bool is_late =
      reserved.size() < queue.width &&
      parts_.clock.now() >= state.wait->since + 2 * parts_.settings.gang_patience &&
      is_overdue(gang, *state.wait, state.wait->since);
  std::vector<Handle> nodes = std::move(state.wait->nodes);
  std::erase_if(nodes, [&](Handle node) {
    if (std::ranges::find(reserved, node) != reserved.end()) return false;
    return !pool.contains(node) || (is_late && !pool.is_ready(node));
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

bool Draws::may_reserve(const TaskEntry& entry, Handle node, const std::vector<Handle>& reserved) {
  if (entry.queue->width > 1) return std::ranges::count(draw_gang(entry, reserved), node) > 0;
  if (entry.queue->only) return true;
  // A further replica is protected in the line of its node.
  return entry.record->started == 0 &&
         parts_.accounts.may_open(node, *entry.ticket.task_class().quorums);
}

void Draws::keep(const TaskEntry& entry, Handle node) {
  const TaskId& id = entry.record->id;
  if (lines_[node].kept.insert(id).second) tasks_[id].kept.push_back(node);
}

void Draws::release_kept(Handle node, std::int32_t price) {
  for (const TaskId& id : std::exchange(lines_[node].kept, {})) {
    std::erase(tasks_.at(id).kept, node);
    parts_.nodes.add_credit(node, -price);
  }
}

// --- Lines

Draws::Wait Draws::begin_wait(const QueueKey& key) const {
  Wait wait{.excluded_owners = key.excluded_owners};
  restart(wait, key.task_class());
  return wait;
}

void Draws::restart(Wait& wait, const TaskClass& task_class) const {
  const Quorums& quorums = *task_class.quorums;
  const std::uint64_t turnover =
      std::max<std::uint64_t>(quorums.account->open, quorums.pool.members().size());
  wait.since = parts_.clock.now();
  wait.account = quorums.account;
  wait.closed_limit = quorums.account->closed + 2 * turnover;
}

void Draws::line_up(TaskEntry& entry, Handle node, const QueueKey& key) {
  State& state = tasks_[entry.record->id];
  state.wait = begin_wait(key);
  state.wait->nodes = {node};
  state.is_in_line = true;
  parts_.classes.count_use(entry.ticket.needs, 1);
  parts_.nodes.mark_stale(node);  // The first task in its line has a claim on it.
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
  Owner& owner = entry.ticket.owner();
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
  if (!entry.ticket.task_class().quorums) return;
  undrawn_.erase(entry.record->id);
  const std::optional<Handle> node = awaited_node(entry);
  if (!node) return;
  State& state = tasks_.at(entry.record->id);
  state.is_in_line = false;
  state.wait.reset();
  if (std::exchange(state.holds_quota, false)) {
    parts_.queues.count(entry.ticket.owner(), TaskStatus::running, -1);
  }
  parts_.classes.count_use(entry.ticket.needs, -1);
  parts_.nodes.mark_stale(*node);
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
  std::vector<TaskEntry*> leaving;
  for (TaskEntry* const entry : lines_[node].tasks) {
    if (only == nullptr || &entry->ticket.task_class() == only) leaving.push_back(entry);
  }
  for (TaskEntry* const entry : leaving) {
    leave_line(*entry);
    ++tasks_.at(entry->record->id).redraws;
    ++all_redraws_;
    undrawn_.emplace(entry->record->id, entry);
  }
}

/// A wait is measured against the rest of the mesh, and never against the task's other replica,
/// whose node could then force a new draw by answering at once.
bool Draws::is_overdue(const TaskEntry& entry, const Wait& wait, Time last_progress) const {
  const Quorums& quorums = *entry.ticket.task_class().quorums;
  const Duration waited = parts_.clock.now() - wait.since;
  if (waited < parts_.settings.min_draw_wait) return false;
  if (wait.account->closed >= wait.closed_limit) return true;
  if (parts_.clock.now() - last_progress >= time_limit(*entry.record)) return true;
  // The fewer nodes are ready, the more a new draw would favour those that always are. Colluders
  // must not bring one about by themselves, however quickly they finish tasks.
  const double ready = quorums.pool.weight(wait.excluded_owners).ready_part();
  if (3 * ready < 2) return false;
  const Duration usual_wait = quorums.account->closed == 0
                                  ? parts_.settings.min_draw_wait
                                  : std::max(2 * quorums.account->typical_run, kShortestUsualWait);
  return waited * (ready * ready * ready) >= usual_wait;
}

void Draws::advance(const std::function<bool(Handle)>& is_reserved) {
  while (const auto node = reviews_.take_due(parts_.clock.now())) {
    const Line& line = lines_[*node];
    if (is_reserved(*node)) {
      for (const TaskEntry* const entry : line.tasks) {
        restart(*tasks_.at(entry->record->id).wait, entry->ticket.task_class());
      }
    }
    const TaskEntry& first = *line.tasks.front();
    const Wait& wait = *tasks_.at(first.record->id).wait;
    if (is_overdue(first, wait, std::max(wait.since, line.last_served))) {
      release_kept(*node, 0);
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
  Quorums* const quorums = entry.ticket.task_class().quorums.get();
  if (quorums == nullptr) return;
  State& state = tasks_[entry.record->id];
  if (std::erase(state.kept, node) > 0) lines_[node].kept.erase(entry.record->id);
  if (state.is_in_line) {
    lines_[node].last_served = parts_.clock.now();
  } else {
    state.wait.reset();
  }
  if (entry.record->started > 0) return;
  state.account = quorums->account;
  state.first_node = node;
  parts_.accounts.open(node, *quorums);
  parts_.classes.count_use(entry.ticket.needs, 1);
}

void Draws::note_dispute(const TaskId& id) {
  const auto found = tasks_.find(id);
  if (found == tasks_.end() || !found->second.account) return;
  if (!std::exchange(found->second.is_disputed, true)) ++found->second.account->disputed;
}

void Draws::note_progress(const TaskId& id) {
  const auto found = tasks_.find(id);
  if (found == tasks_.end()) return;
  found->second.redraws = 0;
  if (std::exchange(found->second.is_disputed, false)) --found->second.account->disputed;
}

void Draws::forget(const TaskEntry& entry) {
  Quorums* const quorums = entry.ticket.task_class().quorums.get();
  if (quorums == nullptr) return;
  const auto state = tasks_.extract(entry.record->id);
  if (!state) return;
  for (const Handle node : state.mapped().kept) lines_[node].kept.erase(state.key());
  if (!state.mapped().account) return;
  if (state.mapped().is_disputed) --state.mapped().account->disputed;
  parts_.accounts.close(state.mapped().first_node, *state.mapped().account);
  parts_.classes.count_use(entry.ticket.needs, -1);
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
