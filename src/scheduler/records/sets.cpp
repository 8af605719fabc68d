// SPDX-License-Identifier: Apache-2.0
#include "sets.hpp"

#include <algorithm>
#include <utility>

#include "counter.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/text/released_words.hpp"
#include "vcp/model/repair.hpp"

namespace vcp::scheduler {

void Sets::restore(std::shared_ptr<Set> set) {
  const SetId id = set->id;
  ids_.continue_after(id);
  set->running = 0;  // Its tasks are counted as they are restored.
  entries_.try_emplace(id, std::move(set));
}

void Sets::start() {
  for (const auto& [id, entry] : entries_) {
    const bool has_active_rows = entry.active.size() > entry.record->repairing;
    if (!entry.record->given_up.empty() && has_active_rows) given_up_.insert(id);
    release_if_ended(*entry.record);
  }
}

SetPtr Sets::create(SetSpec spec) {
  auto set = std::make_shared<Set>();
  set->created_at = set->updated_at = clock_.wall_clock();
  set->id = ids_.next<SetId>(set->created_at);
  set->spec = std::move(spec);
  entries_.try_emplace(set->id, set).first->second.record.mark_new(changed_, set->id);
  return set;
}

SetPtr Sets::find(const SetId& id) const {
  const auto found = entries_.find(id);
  return found == entries_.end() ? nullptr : found->second.record.share();
}

Result<> Sets::reopen(const SetId& id) {
  Entry* const entry = find_entry(id);
  if (entry == nullptr) return fail(Code::not_found, "no such set");
  if (given_up_.contains(id)) return fail(Code::conflict, "the set is still being cancelled");
  Set& set = edit(*entry, true);
  set.given_up.clear();
  if (entry->active.empty()) set.busy_since.reset();
  return {};
}

void Sets::forget(const SetId& id) {
  given_up_.erase(id);
  if (entries_.erase(id) > 0) removed_.push_back(id);
}

// --- Cancelling

Result<> Sets::cancel(const SetId& id) {
  Entry* const entry = find_entry(id);
  if (entry == nullptr) return fail(Code::not_found, "no such set");
  if (entry->record->has_ended()) {
    return fail(Code::conflict, "the set has already ended with status " +
                                    std::string(to_string(entry->record->status())));
  }
  stop_repairs(*entry);
  // A set that was only being repaired returns to the status that it had.
  if (entry->record->ended() < entry->record->spec.tasks) {
    give_up(*entry, "cancelled by the submitter");
  }
  return {};
}

void Sets::give_up(Entry& entry, std::string why) {
  if (!entry.record->given_up.empty()) return;
  Set& set = edit(entry, true);
  set.given_up = std::move(why);
  if (!entry.is_run) {
    set.never_submitted += set.spec.tasks - set.submitted;
  } else if (set.completed == set.submitted) {
    set.never_submitted = 1;  // The run stops between two segments, so it has none to retry.
  }
  set.spec.tasks = set.submitted;
  set.updated_at = clock_.wall_clock();
  if (!entry.active.empty()) given_up_.insert(set.id);
  release_if_ended(set);
}

Sets::Abandoned Sets::next_abandoned() const {
  const Entry& entry = entries_.at(*given_up_.begin());
  const std::string& why = entry.record->given_up;
  return {entry.active.front(),
          why.empty() ? "the repair was cancelled" : "its set was stopped: " + why};
}

// --- Counting

Result<> Sets::claim_position(TaskSpec& spec, std::optional<TaskStatus> replaced) {
  if (!spec.set) return {};
  SetPosition place = *spec.set;
  Entry* const entry = find_entry(place.set);
  if (entry == nullptr || entry->record->spec.owner != spec.owner) {
    return fail_field("/set_id", "there is no such set");
  }
  if (spec.repairs_row()) return begin_repair(*entry);
  const Set& current = *entry->record;
  if (!current.given_up.empty()) {
    return fail(Code::conflict, "the set accepts no more tasks: " + current.given_up);
  }
  if (current.spec.copies) spec.copy_group = place.set.to_string();
  if (replaced) {
    Set& set = edit(*entry, true);
    --(replaced == TaskStatus::failed ? set.failed : set.cancelled);
    if (spec.is_set_a_run()) {  // The run may continue from here.
      set.spec.tasks = *spec.segments;
      set.never_submitted = 0;
    }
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

void Sets::count(const Task& task, int step) {
  Entry* const entry = find_entry(task.spec->set->set);
  if (entry == nullptr) return;
  if (task.spec->repairs_row()) return count_repair(*entry, task);
  entry->is_run = task.spec->is_set_a_run();
  if (is_final(task.status)) return count_end(*entry, task);
  if (step > 0) entry->active.insert(task.id);
  // The next segment of a task can arrive after the set was cancelled.
  if (!entry->record->given_up.empty()) given_up_.insert(entry->record->id);
  if (task.status == TaskStatus::pending) return;
  Set& set = edit(*entry, false);
  adjust(set.running, step);
  if (set.busy_since) return;
  set.busy_since = clock_.wall_clock();
  set.ended_before_busy = set.ended();
}

void Sets::count_copy(const SetId& id) {
  if (Entry* const entry = find_entry(id)) ++edit(*entry, true).copies_started;
}

void Sets::count_end(Entry& entry, const Task& task) {
  Set& set = edit(entry, true);
  entry.active.erase(task.id);
  if (entry.active.empty()) given_up_.erase(set.id);
  set.updated_at = clock_.wall_clock();
  if (task.copies->won) ++set.copies_won;
  if (task.spec->segments) {
    const bool continues = task.status == TaskStatus::completed && task.wants_next();
    // The next segment takes over this index in the same cycle, so the task does not count yet.
    if (continues && !entry.is_run) return;
    // A run ends with the first segment that is not continued, even if that was cancelled.
    if (!continues && entry.is_run) set.spec.tasks = set.submitted;
  }
  ++(task.status == TaskStatus::completed ? set.completed
     : task.status == TaskStatus::failed  ? set.failed
                                          : set.cancelled);
  const auto active = static_cast<std::uint32_t>(entry.active.size());
  VCP_CHECK(set.running <= active && set.ended() + active <= set.submitted + set.repairing);
  if (task.status == TaskStatus::failed && set.spec.on_failure == OnFailure::cancel) {
    give_up(entry, std::string(kStoppedByFailure) + task.id.to_string() + " failed");
  }
  release_if_ended(set);
}

void Sets::release_if_ended(const Set& set) {
  if (!set.has_ended()) return;
  successors_.release({set.id.bytes}, failure_of(set));
}

// --- Repairs

Result<> Sets::begin_repair(Entry& entry) {
  if (entry.stops_repairs || given_up_.contains(entry.record->id)) {
    return fail(Code::conflict, "the set is still being cancelled");
  }
  Set& set = edit(entry, true);
  ++set.repairing;
  set.updated_at = clock_.wall_clock();
  return {};
}

void Sets::count_repair(Entry& entry, const Task& task) {
  if (!is_final(task.status)) {
    entry.active.insert(task.id);
    if (entry.stops_repairs) given_up_.insert(entry.record->id);
    return;
  }
  entry.active.erase(task.id);
  if (entry.active.empty()) given_up_.erase(entry.record->id);
  Set& set = edit(entry, true);
  if (task.copies->won) ++set.copies_won;
  if (task.status == TaskStatus::completed && task.wants_next()) return;
  adjust(set.repairing, -1);
  if (set.repairing == 0) entry.stops_repairs = false;
  set.updated_at = clock_.wall_clock();
  if (replaces_result(task)) {
    adjust(task.spec->repair()->had_failed ? set.failed : set.completed, -1);
    ++(task.status == TaskStatus::failed ? set.failed : set.completed);
    if (changes_result(task)) ++set.results_changed;
  }
  release_if_ended(set);
}

void Sets::stop_repairs(Entry& entry) {
  entry.stops_repairs = entry.record->repairing > 0;
  if (entry.stops_repairs && !entry.active.empty()) given_up_.insert(entry.record->id);
}

// --- Changes

Sets::Entry* Sets::find_entry(const SetId& id) {
  const auto found = entries_.find(id);
  return found == entries_.end() ? nullptr : &found->second;
}

Set& Sets::edit(Entry& entry, bool durable) {
  return entry.record.edit(durable, changed_, entry.record->id);
}

void Sets::publish(Changes& changes, std::uint64_t commit) {
  for (const SetId& id : changed_) {
    Entry* const entry = find_entry(id);  // Null if the set has been removed.
    if (entry != nullptr) changes.sets.push_back(entry->record.publish<SetPtr>(commit));
  }
  changed_.clear();
  changes.removed_sets = std::exchange(removed_, {});
}

}  // namespace vcp::scheduler
