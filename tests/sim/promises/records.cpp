// SPDX-License-Identifier: Apache-2.0
// Checks what the disk has: the log of receipts, sets, segments, ended tasks and their events.
#include <algorithm>

#include "promises.hpp"
#include "records/keys.hpp"
#include "task_facts.hpp"
#include "vcp/log/tree.hpp"
#include "vcp/model/repair.hpp"

namespace vcp::sim {

using model::Task;
using model::TaskPtr;
using model::TaskStatus;
using store::Table;

/// The leaves of the log on the disk, in their order.
std::vector<Digest> Promises::stored_leaves() const {
  std::vector<Digest> leaves;
  const auto add = [&leaves](std::string_view, std::string_view run) {
    for (std::string_view rest = run; !rest.empty(); rest.remove_prefix(sizeof(Digest))) {
      leaves.push_back(log::leaf_hash(rest.substr(0, sizeof(Digest))));
    }
    return true;
  };
  static_cast<void>(disk_->scan(Table::log_entries, "", "", store::Order::ascending, add));
  return leaves;
}

/// Every completion has its own leaf and every leaf its completion, and what was published stands.
void Promises::check_log() {
  const std::vector<Digest> leaves = stored_leaves();
  std::set<std::uint64_t> taken;
  for (const auto& [leaf, receipt] : other_receipts_) {
    require(leaf < leaves.size() && leaves[leaf] == log::leaf_hash(receipt.view()),
            "the receipt of a round is not in its leaf");
    taken.insert(leaf);
  }
  for_each_task(*disk_, Table::finished, [&](const Task& task) {
    if (task.status != TaskStatus::completed) return;
    const auto issued = parts_->services.receipts.find(task.id);
    const bool found = issued.has_value() && issued->has_value();
    require(found, task, " completed without a receipt");
    if (!found) return;
    const std::uint64_t leaf = (*issued)->leaf_index;
    const Digest digest = sha256((*issued)->receipt);
    require(leaf < leaves.size() && leaves[leaf] == log::leaf_hash(digest.view()),
            "the leaf of a receipt is another, of ", task);
    require(taken.insert(leaf).second, "two receipts have one leaf");
  });
  require(taken.size() == leaves.size(), "the log has a leaf without a completion");
  require(published_.size <= leaves.size(), "a crash took back what was published of the log");
  if (published_.size > leaves.size()) return;
  log::Tree tree;
  static_cast<void>(tree.append(std::span(leaves).first(published_.size)));
  require(tree.head() == published_ || published_.size == 0, "the log was written anew");
}

/// A checkpoint covers what is durable, and nothing less than the one before it.
void Promises::check_published() {
  const log::TreeHead head = parts_->services.receipts.published()->tree.head();
  if (head == published_) return;
  require(head.size >= published_.size, "the log has shrunk");
  require(head.size <= stored_leaves().size(), "a checkpoint is of leaves that are not durable");
  published_ = head;
}

/// Every set counts the tasks that stand in its places.
void Promises::check_sets() {
  std::map<model::SetId, model::Set> counted;
  const auto count = [&](std::string_view key, std::string_view bytes) {
    TaskId id;
    std::ranges::copy(bytes, id.bytes.begin());
    const TaskPtr task = stored(id);
    require(task && task->spec->set && server::place_key(*task->spec->set) == key,
            "a place of a set has another task");
    if (!task || !task->spec->set) return false;
    model::Set& set = counted[task->spec->set->set];
    ++set.submitted;
    ++(task->status == TaskStatus::completed ? set.completed
       : task->status == TaskStatus::failed  ? set.failed
                                             : set.cancelled);
    return true;
  };
  static_cast<void>(disk_->scan(Table::set_tasks, "", "", store::Order::ascending, count));
  for_each_task(*disk_, Table::finished, [&](const Task& task) {
    if (!task.spec->set) return;
    model::Set& set = counted[task.spec->set->set];
    set.copies_started += task.copies->started;
    set.copies_won += task.copies->won ? 1 : 0;
    set.results_changed += task.spec->repairs_row() && changes_result(task) ? 1 : 0;
  });
  const auto compare = [&](std::string_view, std::string_view bytes) {
    const auto set = server::decode_set(bytes);
    require(set.has_value(), "a set cannot be read");
    if (!set) return false;
    const model::Set& found = counted[set->id];
    require(set->submitted == found.submitted && set->completed == found.completed &&
                set->failed == found.failed && set->cancelled == found.cancelled,
            "a set has counted ", set->submitted, " tasks, and has ", found.submitted);
    require(set->copies_started == found.copies_started && set->copies_won == found.copies_won,
            "a set has miscounted its copies");
    require(set->repairing == 0 && set->results_changed == found.results_changed,
            "a set has miscounted its repairs");
    return true;
  };
  static_cast<void>(disk_->scan(Table::sets, "", "", store::Order::ascending, compare));
}

/// Each segment of a run begins with what the one before it left.
void Promises::check_segment(const Task& task) {
  if (!task.spec->segments) return;
  const model::TaskFile* state = task.spec->files ? task.spec->files->find("state/count") : nullptr;
  require((state ? state->size : 0) == task.spec->set->index, task, " begins with another state");
  if (!task.wants_next()) return;
  const model::SetPtr run = parts_->services.views.sets.find(task.spec->set->set);
  require(task.next || (run && !run->given_up.empty()), task, " has no next segment");
  if (!task.next) return;
  const TaskPtr next = stored(*task.next);
  require(next && next->spec->set->index == task.spec->set->index + 1, task,
          " is continued by another task");
  const model::Link link{.task = task.id, .receipt = *task.receipt};
  require(next && next->spec->lineage->previous == link, task, " is not named by its next segment");
}

void Promises::check_records() {
  check_log();
  check_sets();
  copies_ = {};
  server::EndedCounts counted;
  std::map<std::string, int> keys;
  std::map<TaskId, TaskStatus> finished;
  for_each_task(*disk_, Table::finished, [&](const Task& task) {
    counted.completed += task.status == TaskStatus::completed ? 1 : 0;
    counted.failed += task.status == TaskStatus::failed ? 1 : 0;
    counted.cancelled += task.status == TaskStatus::cancelled ? 1 : 0;
    const std::optional<model::Link>& previous = task.spec->lineage->previous;
    const bool continues_another = previous && *stored(previous->task)->next == task.id;
    if (!continues_another) {
      require(++keys[*task.spec->name] == 1, "one submission made two tasks");
    }
    check_segment(task);
    if (const model::Repair* const old = task.spec->repair()) {
      const bool has_result = task.status == TaskStatus::completed && !task.wants_next();
      require(!has_result || is_wholly_rechecked(task) || end_of(task) == end_of(*stored(old->of)),
              task, " gave another result than the old one without the coordinator's run");
      if (!task.spec->after->work.empty()) reach(Path::files_renewed);
      if (replaces_result(task))
        reach(changes_result(task) ? Path::result_changed : Path::result_confirmed);
    }
    copies_.started += task.copies->started;
    copies_.won += task.copies->won ? 1 : 0;
    finished.emplace(task.id, task.status);
    check_end(task);
  });
  for (const auto& [id, key] : acknowledged_) {
    require(finished.contains(id) && keys[key] == 1, "an acknowledged task never ended");
  }
  const server::EndedCounts told = parts_->consumers.statistics.read().ended;
  require(told.completed == counted.completed && told.failed == counted.failed &&
              told.cancelled == counted.cancelled,
          "the numbers of ended tasks do not agree with the records");

  std::map<TaskId, int> ends;
  const auto count_ends = [&](std::string_view, std::string_view bytes) {
    const auto events = server::decode_events(bytes);
    for (const server::Event& event : *events) {
      const auto* task = std::get_if<server::Event::OfTask>(&event.subject);
      if (task == nullptr || !is_final(task->status)) continue;
      ++ends[task->task];
      require(finished[task->task] == task->status, "an event tells of another end");
    }
    return true;
  };
  static_cast<void>(disk_->scan(Table::events, "", "", store::Order::ascending, count_ends));
  for (const auto& [id, status] : finished) {
    require(ends[id] == 1, "a task ended ", ends[id], " times, by its events");
  }
}

}  // namespace vcp::sim
