// SPDX-License-Identifier: Apache-2.0
// Takes a snapshot at each start and after each step, and calls the checks.
#include "promises.hpp"

#include "task_facts.hpp"

namespace vcp::sim {

using model::Task;
using model::TaskPtr;
using model::TaskStatus;
using server::decode_task;
using store::Table;

namespace {

constexpr std::size_t kAll = 100'000;

}  // namespace

std::string Promises::word(const Task& task) {
  const model::TaskSpec& spec = *task.spec;
  return "task " + *spec.name + " of " + std::to_string(spec.requirements.min_nodes) + " nodes, " +
         std::string(to_string(task.verification().mode)) + ", " +
         std::string(to_string(task.status)) + ", " + std::to_string(task.leases.size()) +
         " leases, " + std::to_string(task.node_results.size()) + " answers, " +
         std::to_string(task.failures.size()) + " failures, " + std::to_string(task.started) +
         " attempts";
}

void Promises::note(std::uint64_t fact) {
  fingerprint_ = (fingerprint_ ^ fact) * 0x9e37'79b9'7f4a'7c15;
  fingerprint_ ^= fingerprint_ >> 29;
}

// --- Recovery

void Promises::started(server::Assembly& parts, const store::Backend& stored) {
  parts_ = &parts;
  disk_ = &stored;
  saw_failure_ = false;
  asking_.clear();
  needless_waits_.clear();
  runnable_since_.clear();
  now_ = take();
  check_against_disk();
  check_log();
  for (const auto& [id, key] : acknowledged_) {
    const auto task = parts.services.views.tasks.find(id);
    const bool known = task.has_value() && *task != nullptr;
    require(known, "an acknowledged task was lost: ", key);
    const auto ended = ended_.find(id);
    if (known && ended != ended_.end()) {
      require(end_of(**task) == ended->second, "a crash changed how a task ended");
    }
  }
  before_ = now_;
  for (Watcher* watcher : watchers_) watcher->started(parts);
}

/// Readers see the active tasks that the disk has, as it has them.
void Promises::check_against_disk() {
  std::size_t active = 0;
  for_each_task(*disk_, Table::active, [&](const Task& on_disk) {
    ++active;
    const auto found = now_.tasks.find(on_disk.id);
    require(found != now_.tasks.end(), "no reader sees an active ", on_disk);
    if (found == now_.tasks.end()) return;
    const Task& task = *found->second;
    require(task.status == on_disk.status && task.leases == on_disk.leases &&
                task.node_results == on_disk.node_results && task.failures == on_disk.failures,
            "readers see another record of ", on_disk);
  });
  require(active == now_.tasks.size(), "readers see tasks that are not on the disk");
}

Promises::Snapshot Promises::take() const {
  Snapshot snapshot;
  for (const TaskStatus status :
       {TaskStatus::pending, TaskStatus::running, TaskStatus::verifying}) {
    const auto page = parts_->services.views.tasks.list({.status = status}, std::nullopt, kAll);
    for (const TaskPtr& task : page->tasks) snapshot.tasks.emplace(task->id, task);
  }
  for (const model::NodePtr& node : parts_->services.views.nodes.all()) {
    snapshot.nodes.emplace(node->id(), node);
  }
  return snapshot;
}

TaskPtr Promises::stored(const TaskId& id) const {
  for (const Table table : {Table::active, Table::finished}) {
    const auto bytes = disk_->get(table, id.view());
    if (!bytes || !*bytes) continue;
    auto task = decode_task(**bytes);
    if (task) return std::make_shared<const Task>(std::move(*task));
  }
  return nullptr;
}

Promises::End Promises::end_of(const Task& task) {
  End end{.status = task.status, .output = {}};
  if (task.result() != nullptr) end.output = task.result()->output_sha256;
  return end;
}

// --- After each step

void Promises::look(const server::Assembly& parts, bool disk_failed) {
  if (&parts != parts_) return;
  for (Watcher* watcher : watchers_) watcher->look(*parts_, disk_failed);
  now_ = take();
  check_counts();
  if (disk_failed) {  // until a restart nothing else may be shown than what it has
    if (!std::exchange(saw_failure_, true)) check_against_disk();
    return;
  }
  check_nodes();
  check_quotas();
  for (const auto& [id, task] : now_.tasks) {
    const auto old = before_.tasks.find(id);
    if (old != before_.tasks.end() && old->second == task) continue;
    require(parts.services.views.modules.find(task->spec->owner, task->spec->module) != nullptr,
            *task, " has lost its module");
    check_task(*task);
    check_step(old == before_.tasks.end() ? nullptr : old->second.get(), *task);
  }
  for (const auto& [id, old] : before_.tasks) {
    if (now_.tasks.contains(id)) continue;
    const auto task = parts_->services.views.tasks.find(id);
    const bool known = task.has_value() && *task != nullptr;
    require(known, *old, " vanished");
    if (!known) continue;
    check_step(old.get(), **task);
    check_end(**task);
  }
  check_published();
  check_back_offs();
  check_waiting();
  if (fair_) check_shares();
  if (forbids_starving_) check_starvation();
  before_ = now_;
}

}  // namespace vcp::sim
