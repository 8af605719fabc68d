// SPDX-License-Identifier: Apache-2.0
#include "disagreements.hpp"

#include <algorithm>
#include <utility>

#include "rules/claims.hpp"
#include "rules/quorum.hpp"

namespace vcp::scheduler {
namespace {

/// The first review waits this long too, so that a node which is just starting can still decide.
constexpr Duration kDisagreementReviewInterval{3'000};

using Answers = std::vector<const NodeResult*>;

bool differ(const Task& task, const NodeResult& a, const NodeResult& b) {
  return task.stretches ? contradicts(a, b) : !same(a, b) || gas_conflicts(a, b);
}

/// Returns the open answers of each rank in which they differ.
std::vector<Answers> differing_answers(const Task& task) {
  if (task.node_results.size() < 2 || !replication_of(task).votes()) return {};
  std::vector<Answers> ranks(replication_of(task).ranks);
  for (const NodeResult& answer : task.node_results) {
    if (is_undecided(answer)) ranks[answer.lease.rank].push_back(&answer);
  }
  std::erase_if(ranks, [&task](const Answers& answers) {
    return std::ranges::none_of(answers, [&](const NodeResult* a) {
      return std::ranges::any_of(answers,
                                 [&](const NodeResult* b) { return differ(task, *a, *b); });
    });
  });
  return ranks;
}

/// A difference that rules may explain counts only against a node that has declared other rules.
/// The coordinator does not settle it, so a liar could otherwise keep an honest node in it.
bool speaks_against(const Task& task, const NodeResult& other, const NodeResult& answer) {
  return differ(task, answer, other) &&
         (task.stretches || answer.rules != kCurrentRules ||
          fault_between(answer, other, task.spec->limits.gas) == Fault::wrong);
}

}  // namespace

void Disagreements::update(const Task& task) {
  if (is_final(task.status)) return forget(task.id);
  const std::vector<Answers> ranks = differing_answers(task);
  if (ranks.empty() && !is_open(task.id)) return;
  if (ranks.empty()) return forget(task.id);

  std::vector<NodeId> nodes;
  for (const Answers& answers : ranks) {
    for (const NodeResult* const answer : answers) {
      const auto contradicts_it = [&](const NodeResult* other) {
        return speaks_against(task, *other, *answer) && is_credible(*other);
      };
      if (std::ranges::any_of(answers, contradicts_it)) nodes.push_back(answer->lease.node);
    }
  }
  held_.erase(task.id);
  set_contradicted(open_[task.id], std::move(nodes));
  if (!reviews_.of(task.id)) reviews_.set(clock_.now() + kDisagreementReviewInterval, task.id);
}

void Disagreements::forget(const TaskId& id) {
  if (!held_.empty()) held_.erase(id);
  if (open_.empty()) return;
  auto open = open_.extract(id);
  if (open.empty()) return;
  set_contradicted(open.mapped(), {});
  reviews_.drop(id);
}

/// A node that has been caught could otherwise make the coordinator repeat all of another's work.
bool Disagreements::is_credible(const NodeResult& answer) const {
  const NodePtr node = nodes_.holder_of(answer.lease);
  return !node || node->contradicted() == 0 || !node->is_on_probation();
}

void Disagreements::set_contradicted(Open& open, std::vector<NodeId> nodes) {
  for (const NodeId& node : nodes) ++contradicted_[node];
  for (const NodeId& node : std::exchange(open.contradicted, std::move(nodes))) {
    if (--contradicted_[node] > 0) continue;
    contradicted_.erase(node);
    may_release_ = may_release_ || !held_.empty();
  }
}

std::vector<TaskId> Disagreements::take_released() {
  std::vector<TaskId> released;
  if (!std::exchange(may_release_, false)) return released;
  for (const auto& [id, node] : held_) {
    if (!is_contradicted(node)) released.push_back(id);
  }
  for (const TaskId& id : released) held_.erase(id);
  return released;
}

void Disagreements::leave_to_nodes(const TaskId& id) {
  if (const auto open = open_.find(id); open != open_.end()) open->second.is_left_to_nodes = true;
}

bool Disagreements::is_left_to_nodes(const TaskId& id) const {
  const auto open = open_.find(id);
  return open != open_.end() && open->second.is_left_to_nodes;
}

std::optional<TaskId> Disagreements::take_due() {
  const std::optional<TaskId> due = reviews_.take_due(clock_.now());
  if (due) reviews_.set(clock_.now() + kDisagreementReviewInterval, *due);
  return due;
}

}  // namespace vcp::scheduler
