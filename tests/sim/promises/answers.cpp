// SPDX-License-Identifier: Apache-2.0
// Checks what the server answers, at the moment that it does.
#include <algorithm>

#include "promises.hpp"
#include "task_facts.hpp"
#include "trust.hpp"

namespace vcp::sim {

using model::Task;
using model::TaskPtr;
using model::TaskStatus;

void Promises::submitted(const TaskId& id, const std::string& key) {
  require(stored(id) != nullptr, "a submission was acknowledged before it was durable");
  const auto [at, fresh] = acknowledged_.emplace(id, key);
  require(fresh || at->second == key, "two submissions were given one task");
}

void Promises::reused(const Task& task, const server::Transaction& transaction) {
  const auto original = transaction.views.tasks.find(task.reused->task);
  const auto broken = broken_reuse(task, original.value_or(nullptr), transaction.scheduler);
  if (broken) require(false, task, ": ", *broken);
}

void Promises::refused_by_quota(const std::string& owner) {
  const auto pending = std::ranges::count_if(now_.tasks, [&owner](const auto& entry) {
    return entry.second->spec->owner == owner && entry.second->status == TaskStatus::pending;
  });
  const auto policy = settings_.owners.find(owner);
  require(policy != settings_.owners.end() && policy->second.max_pending < UINT64_MAX, owner,
          " has no quota, but was refused, with ", pending, " pending");
}

void Promises::showed(const Task& task) {
  const TaskPtr on_disk = stored(task.id);
  require(on_disk != nullptr, "a task was shown that is not durable");
  if (!on_disk || !is_final(task.status)) return;
  require(is_final(on_disk->status) && end_of(*on_disk) == end_of(task),
          "an end was shown that is not durable");
  const auto [at, fresh] = ended_.emplace(task.id, end_of(task));
  require(fresh || at->second == end_of(task), task, " ended twice");
}

void Promises::offered(const std::vector<scheduler::Offer>& offers) {
  for (const scheduler::Offer& offer : offers) {
    require(offered_.insert(offer.lease.epoch).second, offer.lease.epoch, " was given twice");
    const TaskPtr on_disk = stored(offer.task->id);
    require(on_disk && on_disk->started >= offer.task->started,
            "a lease was given before it was durable");
  }
}

void Promises::took_report(const scheduler::Report& report) {
  const TaskPtr on_disk = stored(report.task);
  require(on_disk && find_lease(*on_disk, report.epoch) == nullptr,
          "a report was acknowledged before it was durable");
  // What a gang answered goes when it is placed again.
  if (!on_disk || is_gang(*on_disk) || report.outcome == RunStatus::handed_back) return;
  if (on_disk->stretches) return;  // A claim leaves the record once it has passed.
  // A copy that fails leaves no record.
  if (on_disk->copies->started > 0 && !is_deterministic(report.outcome)) return;
  require(has_answer(*on_disk, report.epoch) || has_attempt(*on_disk, report.epoch), *on_disk,
          " took a report of a stale ", report.epoch);
}

}  // namespace vcp::sim
