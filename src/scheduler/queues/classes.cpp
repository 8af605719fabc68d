// SPDX-License-Identifier: Apache-2.0
#include "classes.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "counter.hpp"

namespace vcp::scheduler {
namespace {

/// How many idle classes stay indexed, in case more such tasks arrive: this many in all, or
/// this many for the average node if that is more.
constexpr std::size_t kIdleClasses = 32;
constexpr std::uint64_t kIdleClassesPerNode = 4;

}  // namespace

// --- Needs

Needs& Classes::join(const TaskSpec& spec) {
  const Strategy strategy = spec.strategy.value_or(settings_.strategy);
  std::string key = needs_key(spec, strategy);
  auto found = needs_.find(key);
  if (found == needs_.end()) {
    auto fresh = std::make_unique<Needs>(std::move(key), spec, ++last_number_);
    insert(*fresh, class_for(spec, strategy, *fresh));
    const std::string_view own_key = fresh->key;
    found = needs_.emplace(own_key, std::move(fresh)).first;
  }
  ++found->second->tasks;
  return *found->second;
}

void Classes::leave(Needs& needs) {
  adjust(needs.tasks, -1);
  if (needs.tasks > 0) return;
  VCP_CHECK(needs.uses == 0);
  TaskClass& task_class = *needs.task_class;
  erase(needs);
  needs_.erase(needs_.find(needs.key));
  destroy_if_unused(task_class);
}

void Classes::count_use(Needs& needs, int step) {
  adjust(needs.uses, step);
  adjust(needs.task_class->uses, step);
  note_uses(*needs.task_class);
}

void Classes::insert(Needs& needs, TaskClass& task_class) {
  if (task_class.needs.empty()) task_class.largest_mb = 0;
  task_class.largest_mb = std::max(task_class.largest_mb, needs.memory_mb);
  needs.task_class = &task_class;
  needs.place_in_class = task_class.needs.size();
  task_class.needs.push_back(&needs);
  task_class.uses += needs.uses;
}

void Classes::erase(Needs& needs) {
  std::vector<Needs*>& all = needs.task_class->needs;
  all.back()->place_in_class = needs.place_in_class;
  all[needs.place_in_class] = all.back();
  all.pop_back();
  needs.task_class->uses -= needs.uses;
}

// --- The ranges of classes

/// A new class spans all amounts, so that no submission has to look at the nodes. They narrow it
/// when it is indexed.
TaskClass& Classes::class_for(const TaskSpec& spec, Strategy strategy, const Needs& needs) {
  std::string family = family_key(spec, strategy);
  for (const auto& each : families_[family]) {
    if (covers(needs.amounts, each->lowest) && covers(each->highest, needs.amounts)) return *each;
  }
  TaskClass fresh{.family = std::move(family),
                  .strategy = strategy,
                  .declared = without_bounds(needs.constraints),
                  .has_bounds = has_bounds(*needs.constraints),
                  .quorums = may_need_quorum(spec) ? std::make_unique<Quorums>() : nullptr};
  fresh.lowest.fill(-kInfinity);
  fresh.highest.fill(kInfinity);
  return add(std::move(fresh));
}

TaskClass& Classes::add(TaskClass fresh) {
  std::vector<std::unique_ptr<TaskClass>>& family = families_.at(fresh.family);
  return *family.emplace_back(std::make_unique<TaskClass>(std::move(fresh)));
}

bool Classes::narrow(TaskClass& task_class, const Amounts& offered) {
  bool has_split = false;
  for (std::size_t i = 0; i < offered.size(); ++i) {
    if (offered[i] >= task_class.highest[i] || !covers(offered, task_class.lowest)) continue;
    has_split = cut(task_class, i, offered[i]) || has_split;
  }
  return has_split;
}

/// Divides the range of one amount at what a node offers. Returns whether both parts have needs.
bool Classes::cut(TaskClass& task_class, std::size_t amount, double offered) {
  const double above_offer = std::nextafter(offered, kInfinity);
  std::vector<Needs*> unmet = task_class.needs;
  std::erase_if(unmet, [&](const Needs* each) { return each->amounts[amount] <= offered; });
  if (!unmet.empty() && unmet.size() == task_class.needs.size()) {
    task_class.lowest[amount] = above_offer;
    return false;
  }
  const Amounts highest = task_class.highest;
  task_class.highest[amount] = offered;
  if (unmet.empty()) return false;

  TaskClass& upper = add({.family = task_class.family,
                          .strategy = task_class.strategy,
                          .declared = task_class.declared,
                          .has_bounds = task_class.has_bounds,
                          .lowest = task_class.lowest,
                          .highest = highest});
  upper.lowest[amount] = above_offer;
  if (task_class.quorums) {
    upper.quorums = std::make_unique<Quorums>();
    upper.quorums->account = task_class.quorums->account;
  }
  for (Needs* const each : unmet) {
    erase(*each);
    insert(*each, upper);
  }
  task_class.largest_mb = std::ranges::max(task_class.needs, {}, &Needs::memory_mb)->memory_mb;
  note_uses(task_class);
  note_uses(upper);
  return true;
}

// --- Which classes are indexed

void Classes::note_uses(TaskClass& task_class) {
  if (task_class.uses == 0) {
    if (task_class.is_indexed && !task_class.idle_place) {
      task_class.idle_place = idle_.insert(idle_.end(), &task_class);
      task_class.idle_cost = std::max<std::uint64_t>(task_class.suited_nodes, 1);
      idle_cost_ += task_class.idle_cost;
    }
    return;
  }
  end_idleness(task_class);
  if (!std::exchange(task_class.is_indexed, true)) unindexed_.push_back(&task_class);
}

void Classes::end_idleness(TaskClass& task_class) {
  if (const auto place = std::exchange(task_class.idle_place, std::nullopt)) idle_.erase(*place);
  idle_cost_ -= std::exchange(task_class.idle_cost, 0);
}

TaskClass* Classes::take_unindexed() {
  if (unindexed_.empty()) return nullptr;
  TaskClass* const next = unindexed_.back();
  unindexed_.pop_back();
  if (next->quorums) with_quorums_.push_back(next);
  return next;
}

TaskClass* Classes::oldest_surplus(std::uint64_t nodes) const {
  const bool has_surplus = idle_.size() > kIdleClasses && idle_cost_ > kIdleClassesPerNode * nodes;
  return has_surplus ? idle_.front() : nullptr;
}

void Classes::drop(TaskClass& task_class) {
  VCP_CHECK(unindexed_.empty() && !task_class.is_awake && !task_class.is_in_round);
  end_idleness(task_class);
  task_class.is_indexed = false;
  if (task_class.quorums) {
    *task_class.quorums = Quorums();
    std::erase(with_quorums_, &task_class);
  }
  destroy_if_unused(task_class);
}

void Classes::destroy_if_unused(TaskClass& task_class) {
  if (task_class.is_indexed || !task_class.needs.empty()) return;
  const auto family = families_.find(task_class.family);
  std::erase_if(family->second, [&](const auto& each) { return each.get() == &task_class; });
  if (family->second.empty()) families_.erase(family);
}

}  // namespace vcp::scheduler
