// SPDX-License-Identifier: Apache-2.0
// Sets of tasks: keeping their counters up to date, and cancelling them in batches.
#include <algorithm>

#include "state.hpp"

namespace vcp::scheduler {
namespace {

/// The most tasks cancelled in one call, so that other work is not held up.
constexpr std::size_t kMaxCancelled = 1'000;

}  // namespace

SetEntry* Scheduler::State::find(const SetId& id) {
  const auto found = sets.find(id);
  return found == sets.end() ? nullptr : &found->second;
}

SetPtr Scheduler::State::make_set(SetSpec spec) {
  auto set = std::make_shared<Set>();
  set->created_at = set->updated_at = wall_clock();
  set->id = ids.next<SetId>(set->created_at);
  set->spec = std::move(spec);
  SetEntry& entry = sets[set->id];
  entry.record = set;
  entry.touched = entry.durable = true;
  touched_sets.push_back(set->id);
  return set;
}

Set& Scheduler::State::edit(SetEntry& entry, bool durable) {
  if (!entry.touched) {
    entry.record = std::make_shared<Set>(*entry.record);
    entry.touched = true;
    touched_sets.push_back(entry.record->id);
  }
  entry.durable |= durable;
  return *entry.record;
}

/// Assigns a new task its index in its set. If `replaced` is set, the task takes over the index of
/// an earlier task that ended with that status.
Result<> Scheduler::State::claim_set_position(TaskSpec& spec, std::optional<TaskStatus> replaced) {
  if (!spec.set) return {};
  SetPosition place = *spec.set;
  SetEntry* entry = find(place.set);
  if (!entry || entry->record->spec.owner != spec.owner) {
    return fail_field("/set_id", "there is no such set");
  }
  const Set& current = *entry->record;
  if (!current.given_up.empty()) {
    return fail(Code::conflict, "the set accepts no more tasks: " + current.given_up);
  }
  if (replaced) {
    Set& set = edit(*entry, true);
    --(replaced == TaskStatus::failed ? set.failed : set.cancelled);
    if (spec.segments) set.spec.tasks = *spec.segments;  // The run may continue from here.
    set.ended_before_busy = std::min(set.ended_before_busy, set.ended());
    return {};
  }
  if (current.submitted == current.spec.tasks) {
    return fail(Code::conflict,
                "the set already has all of its " + std::to_string(current.spec.tasks) + " tasks");
  }
  if (place.index != SetPosition::kNext && place.index != current.submitted) {
    return fail(Code::conflict, "the next task of the set must have index " +
                                    std::to_string(current.submitted) + ", not " +
                                    std::to_string(place.index));
  }
  place.index = edit(*entry, true).submitted++;
  spec.set = place;
  return {};
}

void Scheduler::State::count_in_set(const Task& task, TaskStatus status, bool more) {
  SetEntry* entry = find(task.spec->set->set);
  if (!entry) return;
  if (more && !is_final(status)) entry->active.insert(task.id);
  if (status == TaskStatus::pending) return;
  Set& set = edit(*entry, is_final(status));
  if (!is_final(status)) {
    set.running = more ? set.running + 1 : set.running - 1;
    if (set.busy_since) return;
    set.busy_since = wall_clock();
    set.ended_before_busy = set.ended();
    return;
  }
  entry->active.erase(task.id);
  set.updated_at = wall_clock();
  // A run ends with the first segment that does not ask to be continued.
  if (task.spec->segments && status == TaskStatus::completed && !task.wants_next()) {
    set.spec.tasks = set.submitted;
  }
  ++(status == TaskStatus::completed ? set.completed
     : status == TaskStatus::failed  ? set.failed
                                     : set.cancelled);
  if (status == TaskStatus::failed && set.spec.on_failure == OnFailure::cancel) {
    give_up(*entry, "task " + task.id.to_string() + " failed");
  }
  release_if_ended(*entry);
}

void Scheduler::State::release_if_ended(const SetEntry& entry) {
  const Set& set = *entry.record;
  if (!set.has_ended()) return;
  release_successors({set.id.bytes}, set.status() == SetStatus::completed
                                         ? std::string()
                                         : "set " + set.id.to_string() + ' ' +
                                               std::string(to_string(set.status())));
}

// --- Cancelling

void Scheduler::State::give_up(SetEntry& entry, std::string why) {
  if (!entry.record->given_up.empty()) return;
  Set& set = edit(entry, true);
  set.given_up = std::move(why);
  set.spec.tasks = set.submitted;
  set.updated_at = wall_clock();
  if (!entry.active.empty()) given_up_sets.insert(set.id);
  release_if_ended(entry);
}

void Scheduler::State::cancel_given_up() {
  std::size_t left = kMaxCancelled;
  while (!given_up_sets.empty() && left > 0) {
    SetEntry& entry = *find(*given_up_sets.begin());
    for (; !entry.active.empty() && left > 0; --left) {
      cancel(*find(entry.active.front()), "its set was stopped: " + entry.record->given_up);
    }
    if (entry.active.empty()) given_up_sets.erase(given_up_sets.begin());
  }
}

// --- Commands

void Scheduler::restore(std::shared_ptr<Set> set) {
  state_->ids.continue_after(set->id);
  set->running = 0;  // Its tasks are counted as they are restored.
  const SetId id = set->id;
  state_->sets[id].record = std::move(set);
}

SetPtr Scheduler::create_set(Time now, SetSpec spec) {
  state_->set_time(now);
  return state_->make_set(std::move(spec));
}

Result<SetPtr> Scheduler::cancel_set(Time now, const SetId& id) {
  State& state = *state_;
  state.set_time(now);
  SetEntry* entry = state.find(id);
  if (!entry) return fail(Code::not_found, "no such set");
  if (entry->record->has_ended()) {
    return fail(Code::conflict, "the set has already ended with status " +
                                    std::string(to_string(entry->record->status())));
  }
  state.give_up(*entry, "cancelled by the submitter");
  state.cancel_given_up();
  return entry->record;
}

Result<SetPtr> Scheduler::reopen_set(Time now, const SetId& id) {
  State& state = *state_;
  state.set_time(now);
  SetEntry* entry = state.find(id);
  if (!entry) return fail(Code::not_found, "no such set");
  if (!entry->record->given_up.empty() && !entry->active.empty()) {
    return fail(Code::conflict, "the set is still being cancelled");
  }
  Set& set = state.edit(*entry, true);
  set.given_up.clear();
  if (entry->active.empty()) set.busy_since.reset();
  return entry->record;
}

void Scheduler::forget_set(const SetId& id) {
  state_->given_up_sets.erase(id);  // Its last tasks may have ended before being cancelled.
  if (state_->sets.erase(id) > 0) state_->removed_sets.push_back(id);
}

SetPtr Scheduler::find_set(const SetId& id) const {
  const auto found = state_->sets.find(id);
  return found == state_->sets.end() ? nullptr : found->second.record;
}

}  // namespace vcp::scheduler
