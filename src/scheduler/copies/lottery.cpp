// SPDX-License-Identifier: Apache-2.0
#include "lottery.hpp"

#include <algorithm>
#include <vector>

#include "vcp/scheduler/constraints.hpp"

namespace vcp::scheduler {
namespace {

/// How many nodes are sampled before all of them are examined.
constexpr std::size_t kLotterySamples = 32;

/// Returns whether the node has had a lease of the task, as far as is known.
bool has_tried(const Sibling& sibling, const NodeId& node) {
  const Task& task = *sibling.entry.record;
  const auto is_its_result = [&node](const NodeResult& each) { return each.lease.node == node; };
  return std::ranges::count(sibling.runs, node, &Sibling::Run::node) > 0 ||
         std::ranges::count(task.failures, node, &Attempt::node) > 0 ||
         std::ranges::any_of(task.node_results, is_its_result);
}

}  // namespace

std::optional<Handle> Lottery::draw(const Sibling& sibling, std::size_t needed) {
  if (const Quorums* const quorums = sibling.entry.ticket.task_class().quorums.get()) {
    if (draws_.governs(sibling.entry)) return draw_by_share(sibling, quorums->pool, needed);
  }
  const Handle limit = nodes_.handle_limit();
  std::vector<Handle> found;
  for (std::size_t i = 0; i < kLotterySamples && limit > kLotterySamples; ++i) {
    const auto node = static_cast<Handle>(random_.below(limit));
    if (std::ranges::count(found, node) > 0 || !is_eligible(sibling, node)) continue;
    found.push_back(node);
    if (found.size() == needed) return found.front();
  }
  found.clear();
  for (Handle node = 0; node < limit; ++node) {
    if (is_eligible(sibling, node)) found.push_back(node);
  }
  if (found.size() < needed) return std::nullopt;
  return found[random_.below(found.size())];
}

std::optional<Handle> Lottery::draw_by_share(const Sibling& sibling, const DrawPool& pool,
                                             std::size_t needed) {
  std::vector<Handle> found;
  const auto is_new = [&](Handle node) {
    return std::ranges::count(found, node) == 0 && is_eligible(sibling, node);
  };
  while (found.size() < needed) {
    const std::optional<Handle> node = pool.draw(random_, pool.members(), is_new);
    if (!node) return std::nullopt;
    found.push_back(*node);
  }
  return found.front();
}

bool Lottery::is_eligible(const Sibling& sibling, Handle node) const {
  if (!nodes_.is_in_use(node)) return false;
  const Node& record = nodes_[node];
  const Task& task = *sibling.entry.record;
  return accepts_work(record) && !record.safe_mode && !record.is_on_probation() &&
         !is_unfit(record, task) && has_memory(record, *task.spec) &&
         meets(record, task.spec->requirements.constraints) &&
         !sibling.group.pace.is_slow(record.id()) && !has_tried(sibling, record.id()) &&
         !is_busy_with_copy(node) && task.time_need->is_met_by(record) &&
         !backlog_.relatives_of(task).include(record) &&
         !std::ranges::binary_search(backlog_.barred_owners(task), record.registration.owner);
}

/// Returns whether a copy for the node would have to wait for another one to end.
bool Lottery::is_busy_with_copy(Handle node) const {
  const auto is_copy = [this](Epoch epoch) { return leases_.record_of(epoch).copy; };
  return !has_free_thread(nodes_[node]) && std::ranges::any_of(leases_.held_by(node), is_copy);
}

}  // namespace vcp::scheduler
