// SPDX-License-Identifier: Apache-2.0
#include "demand.hpp"

#include <algorithm>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "vcp/scheduler/constraints.hpp"
#include "verification/rules/quorum.hpp"

namespace vcp::scheduler {
namespace {

/// The tasks of one queue can need different numbers of replicas. This many stand for the rest.
constexpr std::uint64_t kDemandSamples = 32;

constexpr std::size_t kQueuesPerSlice = 500;

/// Tasks that wait in one place, and the part of the demand that they make.
struct WaitingTasks {
  const QueueKey& key;
  const IdSequence<TaskId>& tasks;
  DemandPart part;
};

/// Returns a node of the pool as it would be just after joining.
Node newcomer_of(const PoolOffer& pool) {
  Node node;
  node.registration = pool.node;
  node.time_left = pool.time_limit;
  node.telemetry = Telemetry{.avg_latency_ms = 0.0};
  return node;
}

DemandPart demand_of_needs(const Needs& needs, const Node& newcomer) {
  Constraints wanted = *needs.constraints;
  wanted.features.clear();
  DemandPart part{.memory_mb = needs.memory_mb};
  part.constraints = std::move(wanted);
  part.fits_pool = has_memory(newcomer, part.memory_mb) && meets(newcomer, part.constraints);
  return part;
}

/// Narrows the part of some needs down to the tasks with this key.
DemandPart demand_of_key(DemandPart part, const QueueKey& key, const PoolOffer& pool,
                         const Node& newcomer) {
  part.min_time_sec = key.time_need.seconds;
  part.excludes_owners = !key.excluded_owners.empty();
  part.fits_pool = part.fits_pool && !key.only && key.width <= pool.max_nodes &&
                   key.time_need.is_met_by(newcomer) &&
                   !std::ranges::binary_search(key.excluded_owners, pool.node.owner);
  return part;
}

/// Returns whether the node is online and belongs to the pool, to judge by its labels.
bool is_in_pool(const Node* node, const PoolOffer& pool) {
  return node != nullptr && !node->offline &&
         std::ranges::includes(node->registration.labels, pool.node.labels);
}

/// Returns how many of the nodes that the key excludes belong to the pool.
std::uint64_t excluded_from_pool(const QueueKey& key, const PoolOffer& pool, const Nodes& nodes) {
  return static_cast<std::uint64_t>(std::ranges::count_if(
      key.excluded, [&](const NodeId& id) { return is_in_pool(nodes.find_record(id), pool); }));
}

/// Counts the nodes of the tasks that run on several. A node that has answered counts too, because
/// an autoscaler might remove one that is still working in its place.
void count_held_nodes(std::unordered_map<const Needs*, DemandPart>& by_needs, const PoolOffer& pool,
                      const Nodes& nodes, const Leases& leases) {
  std::unordered_set<const Node*> seen;
  for (const auto& [epoch, lease] : leases.all()) {
    const Task& task = *lease.task.record;
    const auto needed_runs = std::ranges::count(task.leases, false, &Lease::spare);
    if (needed_runs + std::ssize(task.node_results) < 2) continue;
    DemandPart& part = by_needs.at(&lease.task.ticket.needs);
    if (!part.fits_pool) continue;
    const auto count = [&](const Node* node) {
      if (seen.insert(node).second && is_in_pool(node, pool)) ++part.held_nodes;
    };
    count(&nodes[lease.node]);
    if (epoch != task.leases.front().epoch) continue;  // The results count once for each task.
    for (const NodeResult& result : task.node_results) count(nodes.find_record(result.lease.node));
  }
}

/// Sets the runs that `count` of the tasks could start, and the most that one of them could.
void count_waiting_runs(WaitingTasks& waiting, std::uint64_t count, Tasks& tasks) {
  std::uint64_t samples = 0;
  std::uint64_t runs = 0;
  waiting.tasks.descend(nullptr, [&](const TaskId& id) {
    const Task& task = *tasks.at(id).record;
    const std::uint64_t wanted =
        std::max(waiting.key.width, tally(task, next_rank_to_run(task).value_or(0)).wanted);
    runs += wanted;
    waiting.part.min_nodes = std::max(waiting.part.min_nodes, wanted);
    return ++samples < kDemandSamples;
  });
  waiting.part.waiting = runs * count / std::max<std::uint64_t>(samples, 1);
}

/// Walks the queues twice, because an owner's quota goes first to the tasks that the pool can run.
class DemandWalk {
 public:
  DemandWalk(const DemandSources& sources, const PoolOffer& pool)
      : sources_(sources), pool_(pool), newcomer_(newcomer_of(pool)) {}

  std::optional<Demand> operator()() {
    if (pass_ == Pass::done) return std::nullopt;
    Demand slice;
    while (add_queues(slice)) {
      sources_.dependencies.borrowers().for_each_window(
          [&](const QueueKey& key, const IdSequence<TaskId>& ids) {
            add_waiting(key, ids, slice);
          });
      if (std::exchange(pass_, Pass::others) == Pass::fitting) continue;
      add_placed(slice);
      pass_ = Pass::done;
      break;
    }
    return slice;
  }

 private:
  enum class Pass : std::uint8_t { fitting, others, done };

  /// Adds the next few queues, and returns whether they were the last.
  bool add_queues(Demand& slice) {
    const auto& queues = sources_.queues.all();
    auto at = next_ ? queues.lower_bound(*next_) : queues.begin();
    for (std::size_t i = 0; i < kQueuesPerSlice && at != queues.end(); ++i, ++at) {
      add_waiting(at->first, at->second.tasks, slice);
    }
    next_.reset();
    if (at != queues.end()) next_ = at->first;
    return !next_;
  }

  void add_waiting(const QueueKey& key, const IdSequence<TaskId>& ids, Demand& slice) {
    WaitingTasks waiting{
        key, ids, demand_of_key(demand_of_needs(*key.needs, newcomer_), key, pool_, newcomer_)};
    if (waiting.part.fits_pool != (pass_ == Pass::fitting)) return;
    std::uint64_t count = ids.size();
    if (!key.continuing) {
      const Owner* const owner = key.share->owner;
      const std::uint64_t most = owner->policy.max_running;
      count = std::min(count, most - std::min(most, owner->running + starting_[owner]));
      starting_[owner] += count;
    }
    if (count == 0) return;
    count_waiting_runs(waiting, count, sources_.tasks);
    waiting.part.min_nodes += excluded_from_pool(key, pool_, sources_.nodes);
    slice.push_back(std::move(waiting.part));
  }

  /// Adds the leases, and the tasks that wait in the line of a drawn node.
  void add_placed(Demand& slice) const {
    std::unordered_map<const Needs*, DemandPart> by_needs;
    const auto part_of = [&](const TaskEntry& entry) -> DemandPart& {
      const auto [at, is_new] = by_needs.try_emplace(&entry.ticket.needs);
      if (is_new) at->second = demand_of_needs(entry.ticket.needs, newcomer_);
      return at->second;
    };
    for (const auto& [epoch, lease] : sources_.leases.all()) ++part_of(lease.task).running;
    sources_.draws.for_each_in_line([&](const TaskEntry& entry) { ++part_of(entry).waiting; });
    count_held_nodes(by_needs, pool_, sources_.nodes, sources_.leases);
    for (auto& [needs, part] : by_needs) slice.push_back(std::move(part));
  }

  DemandSources sources_;
  PoolOffer pool_;
  Node newcomer_;
  Pass pass_ = Pass::fitting;
  std::optional<QueueKey> next_;  // Only for comparisons, because its needs may be gone.
  std::unordered_map<const Owner*, std::uint64_t> starting_;
};

}  // namespace

DemandSurvey begin_demand_survey(const DemandSources& sources, const PoolOffer& pool) {
  return DemandWalk(sources, pool);
}

}  // namespace vcp::scheduler
