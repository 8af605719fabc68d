// SPDX-License-Identifier: Apache-2.0
// Sets of tasks: keeping their counters up to date, and cancelling them in batches.
#include <algorithm>

#include "state.hpp"

namespace vcp::mesh {
namespace {

/// The most tasks cancelled in one call, so that other work is not held up.
constexpr std::size_t kMaxCancelled = 1'000;

}  // namespace

// --- The record

SetStatus Set::status() const {
  if (!has_ended()) return SetStatus::running;
  if (completed == spec.tasks && given_up.empty()) return SetStatus::completed;
  const bool by_owner = !given_up.empty() && spec.on_failure == OnFailure::go_on;
  return failed == 0 || by_owner ? SetStatus::cancelled : SetStatus::failed;
}

std::optional<Duration> Set::time_left(Time now) const {
  if (has_ended() || !busy_since || ended() <= ended_by_then) return std::nullopt;
  const Duration taken = std::max(now - *busy_since, Duration::zero());
  return taken * (spec.tasks - ended()) / (ended() - ended_by_then);
}

// --- Bookkeeping

HeldSet* Core::State::find(const SetId& id) {
  const auto found = sets.find(id);
  return found == sets.end() ? nullptr : &found->second;
}

SetPtr Core::State::make_set(SetSpec spec) {
  auto set = std::make_shared<Set>();
  set->created_at = set->updated_at = wall_clock();
  set->id = ids.next<SetId>(set->created_at);
  set->spec = std::move(spec);
  HeldSet& held = sets[set->id];
  held.record = set;
  held.touched = held.durable = true;
  touched_sets.push_back(set->id);
  return set;
}

Set& Core::State::edit(HeldSet& held, bool durable) {
  if (!held.touched) {
    held.record = std::make_shared<Set>(*held.record);
    held.touched = true;
    touched_sets.push_back(held.record->id);
  }
  held.durable |= durable;
  return *held.record;
}

/// Assigns a new task its index in its set. If `replaced` is set, the task takes over the index of
/// an earlier task that ended with that status.
Result<> Core::State::take_place(TaskSpec& spec, std::optional<TaskStatus> again) {
  if (!spec.set) return {};
  SetPlace place = *spec.set;
  HeldSet* held = find(place.set);
  if (!held || held->record->spec.owner != spec.owner) {
    return fail_field("/set_id", "there is no such set");
  }
  const Set& now_known = *held->record;
  if (!now_known.given_up.empty()) {
    return fail(Code::conflict, "the set accepts no more tasks: " + now_known.given_up);
  }
  if (again) {
    Set& set = edit(*held, true);
    --(again == TaskStatus::failed ? set.failed : set.cancelled);
    if (spec.segments) set.spec.tasks = *spec.segments;  // The run may continue from here.
    set.ended_by_then = std::min(set.ended_by_then, set.ended());
    return {};
  }
  if (now_known.submitted == now_known.spec.tasks) {
    return fail(Code::conflict, "the set already has all of its " +
                                    std::to_string(now_known.spec.tasks) + " tasks");
  }
  if (place.index != SetPlace::kNext && place.index != now_known.submitted) {
    return fail(Code::conflict, "the next task of the set must have index " +
                                    std::to_string(now_known.submitted) + ", not " +
                                    std::to_string(place.index));
  }
  place.index = edit(*held, true).submitted++;
  spec.set = place;
  return {};
}

void Core::State::count_in_set(const Task& task, TaskStatus status, bool more) {
  HeldSet* held = find(task.spec->set->set);
  if (!held) return;
  if (more && !is_final(status)) held->active.insert(task.id);
  if (status == TaskStatus::pending) return;
  Set& set = edit(*held, is_final(status));
  if (!is_final(status)) {
    set.running = more ? set.running + 1 : set.running - 1;
    if (set.busy_since) return;
    set.busy_since = wall_clock();
    set.ended_by_then = set.ended();
    return;
  }
  held->active.erase(task.id);
  set.updated_at = wall_clock();
  // A run ends with the first segment that does not ask to be continued.
  if (task.spec->segments && status == TaskStatus::completed && !task.wants_next()) {
    set.spec.tasks = set.submitted;
  }
  ++(status == TaskStatus::completed ? set.completed
     : status == TaskStatus::failed  ? set.failed
                                     : set.cancelled);
  if (status == TaskStatus::failed && set.spec.on_failure == OnFailure::cancel) {
    give_up(*held, "task " + task.id.to_string() + " failed");
  }
  release_if_ended(*held);
}

void Core::State::release_if_ended(const HeldSet& held) {
  const Set& set = *held.record;
  if (!set.has_ended()) return;
  release_successors({set.id.bytes}, set.status() == SetStatus::completed
                                         ? std::string()
                                         : "set " + set.id.to_string() + ' ' +
                                               std::string(to_string(set.status())));
}

// --- Cancelling

void Core::State::give_up(HeldSet& held, std::string why) {
  if (!held.record->given_up.empty()) return;
  Set& set = edit(held, true);
  set.given_up = std::move(why);
  set.spec.tasks = set.submitted;
  set.updated_at = wall_clock();
  if (!held.active.empty()) given_up_sets.insert(set.id);
  release_if_ended(held);
}

void Core::State::cancel_given_up() {
  std::size_t left = kMaxCancelled;
  while (!given_up_sets.empty() && left > 0) {
    HeldSet& held = *find(*given_up_sets.begin());
    for (; !held.active.empty() && left > 0; --left) {
      cancel(*find(held.active.front()), "its set was stopped: " + held.record->given_up);
    }
    if (held.active.empty()) given_up_sets.erase(given_up_sets.begin());
  }
}

// --- Commands

void Core::restore(std::shared_ptr<Set> set) {
  state_->ids.go_on_after(set->id);
  set->running = 0;  // Its tasks are counted as they are restored.
  const SetId id = set->id;
  state_->sets[id].record = std::move(set);
}

SetPtr Core::create_set(Time now, SetSpec spec) {
  state_->go_to(now);
  return state_->make_set(std::move(spec));
}

Result<SetPtr> Core::cancel_set(Time now, const SetId& id) {
  State& state = *state_;
  state.go_to(now);
  HeldSet* held = state.find(id);
  if (!held) return fail(Code::not_found, "no such set");
  if (held->record->has_ended()) {
    return fail(Code::conflict, "the set has already ended with status " +
                                    std::string(to_string(held->record->status())));
  }
  state.give_up(*held, "cancelled by the submitter");
  state.cancel_given_up();
  return held->record;
}

Result<SetPtr> Core::reopen_set(Time now, const SetId& id) {
  State& state = *state_;
  state.go_to(now);
  HeldSet* held = state.find(id);
  if (!held) return fail(Code::not_found, "no such set");
  if (!held->record->given_up.empty() && !held->active.empty()) {
    return fail(Code::conflict, "the set is still being cancelled");
  }
  Set& set = state.edit(*held, true);
  set.given_up.clear();
  if (held->active.empty()) set.busy_since.reset();
  return held->record;
}

void Core::forget_set(const SetId& id) {
  state_->given_up_sets.erase(id);  // Its last tasks may have ended before being cancelled.
  if (state_->sets.erase(id) > 0) state_->removed_sets.push_back(id);
}

SetPtr Core::find_set(const SetId& id) const {
  const auto found = state_->sets.find(id);
  return found == state_->sets.end() ? nullptr : found->second.record;
}

}  // namespace vcp::mesh
