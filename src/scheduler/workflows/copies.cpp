// SPDX-License-Identifier: Apache-2.0
#include "copies.hpp"

#include <algorithm>
#include <utility>

#include "verification/rules/quorum.hpp"

namespace vcp::scheduler {
namespace {

/// A group may start this many copies, and one more for every kTasksPerCopy tasks.
constexpr std::uint64_t kFreeCopies = 4;
constexpr std::uint64_t kTasksPerCopy = 4;

/// A task may get this many copies more than it needs results.
constexpr std::uint32_t kExtraCopiesPerTask = 3;

/// Results that all took less than the typical time divided by this cannot win by themselves.
constexpr int kMaxPlausibleSpeedup = 10;

/// Returns how long a task waits before it looks again at the busy node that it has drawn.
Duration retry_interval(const Pace& pace) {
  return std::clamp(pace.typical().value() / 16, Duration(100), Duration(5'000));
}

/// Returns the task's spare copy that was started first, or null.
template <class Record>
auto* oldest_spare(Record& task) {
  decltype(task.leases.data()) oldest = nullptr;
  const auto consider = [&oldest](auto& lease) {
    if (lease.spare && (oldest == nullptr || lease.epoch < oldest->epoch)) oldest = &lease;
  };
  for (auto& lease : task.leases) consider(lease);
  for (auto& node_result : task.node_results) consider(node_result.lease);
  return oldest;
}

/// Returns whether copies could still win. Once any two results differ, the task is decided as if
/// it had no copies. Faking an outcome that depends on the engine is not penalized, and the word of
/// a node on probation does not count.
bool is_open_to_copies(const Task& task) {
  const auto may_be_faked = [](const NodeResult& each) {
    return depends_on_engine(each.outcome, each.rules);
  };
  return all_results_equal(task) && std::ranges::none_of(task.node_results, may_be_faked) &&
         std::ranges::none_of(task.node_results, &NodeResult::on_probation);
}

/// Returns how many identical results the copies need to win.
std::size_t results_to_win(const Sibling& sibling) {
  const Task& task = *sibling.entry.record;
  const std::optional<Duration> typical = sibling.group.pace.typical();
  const auto is_instant = [&](const NodeResult& each) {
    const Sibling::Run* const run = sibling.run_of(each.lease);
    return typical && run != nullptr && run->took.value() * kMaxPlausibleSpeedup < *typical;
  };
  const std::size_t least = replication_of(task).replicas + 1;
  const bool all_instant = std::ranges::all_of(task.node_results, is_instant);
  return all_instant ? std::max(least, task.node_results.size() + 1) : least;
}

bool have_copies_won(const Sibling& sibling) {
  const Task& task = *sibling.entry.record;
  return task.status == TaskStatus::running && oldest_spare(task) != nullptr &&
         is_open_to_copies(task) && task.node_results.size() >= results_to_win(sibling);
}

bool can_replace_a_run(const Task& task) {
  return oldest_spare(task) != nullptr && next_rank_to_run(task).has_value();
}

/// Sets aside `wanted` copies from the group's budget. A task gets all or none, because fewer could
/// not win.
bool reserve_copies(Sibling& sibling, std::uint32_t wanted) {
  CopyGroup& group = sibling.group;
  const std::uint32_t more = wanted - std::min(wanted, sibling.reserved);
  if (more > 0 && group.copies + more > kFreeCopies + group.tasks / kTasksPerCopy) return false;
  group.copies += more;
  sibling.reserved += more;
  return true;
}

}  // namespace

void Copies::observe() {
  // NOLINTNEXTLINE(modernize-loop-convert): observing a task can append its siblings to the list.
  for (std::size_t i = 0; i < parts_.tasks.changed().size(); ++i)
    observe(*parts_.tasks.changed()[i]);
}

void Copies::observe(TaskEntry& entry) {
  if (entry.record->spec->copy_group.is_default()) return;
  parts_.stragglers.observe(entry);
  const Task& task = *entry.record;
  const Sibling* const sibling =
      task.copies->started > 0 ? parts_.stragglers.find(task.id) : nullptr;
  if (sibling != nullptr && (can_replace_a_run(task) || have_copies_won(*sibling))) {
    to_settle_.insert(task.id);
  }
}

// --- Counting copies

void Copies::settle() {
  observe();
  for (const TaskId& id : std::exchange(to_settle_, {})) {
    TaskEntry* const entry = parts_.tasks.find_active(id);
    if (entry == nullptr) continue;
    if (can_replace_a_run(*entry->record)) {
      replace_missing_runs(*entry);
    } else if (have_copies_won(*parts_.stragglers.find(id))) {
      let_win(*entry);
    }
  }
}

void Copies::let_win(TaskEntry& entry) {
  Task& task = parts_.tasks.edit(entry);
  for (NodeResult& node_result : task.node_results) node_result.lease.spare = false;
  TaskCopies copies = *task.copies;
  copies.won = true;
  task.copies = copies;
  parts_.verifier.settle(entry, 0);
}

/// Makes spare copies the runs that the task lacks. They are taken in the order in which they were
/// drawn, whatever they returned, so a liar has the same chance as with a new run.
void Copies::replace_missing_runs(TaskEntry& entry) {
  Task& task = parts_.tasks.edit(entry);
  const Node without_record;
  while (can_replace_a_run(task)) {
    Lease& spare = *oldest_spare(task);
    const Node* const node = parts_.nodes.find_record(spare.node);
    parts_.planner.plan(task, node != nullptr ? *node : without_record);
    spare.spare = false;
  }
  parts_.verifier.settle(entry, 0);
}

// --- Starting copies

void Copies::start_due() {
  observe();
  for (Sibling* const sibling : parts_.stragglers.take_due()) start_copies(*sibling);
}

/// Returns how many more copies a task with an overdue run needs to win, or 0 if it cannot.
std::uint32_t Copies::copies_wanted(const Sibling& sibling) const {
  const Task& task = *sibling.entry.record;
  if (!is_open_to_copies(task) || next_rank_to_run(task)) return 0;
  std::size_t expected = task.node_results.size();
  for (const Lease& lease : task.leases) {
    if (!parts_.stragglers.is_overdue(sibling, lease)) ++expected;
  }
  const std::size_t wanted = std::max(results_to_win(sibling), expected) - expected;
  const Replication policy = replication_of(task);
  const std::size_t runs = task.node_results.size() + task.leases.size() + wanted;
  if (policy.votes() && runs > policy.max_replicas) return 0;
  if (task.copies->started + wanted > policy.replicas + kExtraCopiesPerTask) return 0;
  return static_cast<std::uint32_t>(wanted);
}

/// Draws and starts one copy after the other, so that their order does not depend on which nodes
/// are idle first.
void Copies::start_copies(Sibling& sibling) {
  const Pace& pace = sibling.group.pace;
  while (const std::uint32_t wanted = copies_wanted(sibling)) {
    const std::optional<Handle> node = next_node(sibling, wanted);
    if (!node || !reserve_copies(sibling, wanted)) {
      return parts_.stragglers.remind(sibling, pace.patience() / 2);
    }
    if (!parts_.candidates.is_idle_for(*node, sibling.entry)) {
      return parts_.stragglers.remind(sibling, retry_interval(pace));
    }
    start(sibling, *node);
  }
}

/// Returns the node for the task's next copy. A drawn node is awaited for as long as a run may
/// take.
std::optional<Handle> Copies::next_node(Sibling& sibling, std::uint32_t wanted) {
  if (sibling.drawn && parts_.clock.now() < sibling.drawn_at + sibling.group.pace.patience()) {
    const std::optional<Handle> awaited = parts_.nodes.find(*sibling.drawn);
    if (awaited && parts_.lottery.is_eligible(sibling, *awaited)) return awaited;
  }
  const std::optional<Handle> node = parts_.lottery.draw(sibling, wanted);
  sibling.drawn = node ? std::optional(parts_.nodes[*node].id()) : std::nullopt;
  sibling.drawn_at = parts_.clock.now();
  return node;
}

void Copies::start(Sibling& sibling, Handle node) {
  Task& task = parts_.tasks.edit(sibling.entry);
  TaskCopies copies = *task.copies;
  ++copies.started;
  task.copies = copies;
  --sibling.reserved;
  sibling.drawn.reset();
  if (task.spec->set) parts_.sets.count_copy(task.spec->set->set);
  parts_.leases.grant(sibling.entry, node, 0, LeaseKind::copy);
  parts_.stragglers.observe(sibling.entry);
}

}  // namespace vcp::scheduler
