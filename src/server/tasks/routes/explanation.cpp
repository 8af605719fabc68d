// SPDX-License-Identifier: Apache-2.0
#include "explanation.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "checkpoints/routes/interval_advice.hpp"
#include "vcp/base/time.hpp"

namespace vcp::rest {

using model::Node;
using model::NodePtr;
using model::Task;
using model::TaskSpec;
using scheduler::Obstacle;
using scheduler::WaitReason;

namespace {

/// The number of items that a list names; the rest are only counted.
constexpr std::size_t kNamed = 3;

/// Formats a list such as "a, b, c and 3 more".
std::string list(const std::vector<std::string>& items) {
  std::string text;
  for (std::size_t i = 0; i < std::min(items.size(), kNamed); ++i) {
    text += (i == 0 ? "" : ", ") + items[i];
  }
  if (items.size() > kNamed) text += " and " + std::to_string(items.size() - kNamed) + " more";
  return text;
}

/// Formats a number without trailing zeros: 0.5, not 0.500000.
std::string number(const std::optional<double>& value) { return fmt::format("{}", *value); }

std::string labels(const model::Constraints& wanted) {
  std::vector<std::string> texts;
  for (const auto& [name, value] : wanted.labels) {
    texts.push_back(value ? name + "=" + *value : name);
  }
  return (texts.size() == 1 ? "the label " : "the labels ") + list(texts);
}

/// Returns a phrase that describes a node which fails the constraint.
std::string failing(std::string_view constraint, const model::Constraints& wanted) {
  if (constraint == "regions") return "outside of " + list(wanted.regions);
  if (constraint == "node_type") return "not of type " + std::string(to_string(*wanted.node_type));
  if (constraint == "require_gpu") return "without a GPU";
  if (constraint == "labels") return "without " + labels(wanted);
  if (constraint == "min_health_score") {
    return "below a health score of " + number(wanted.min_health_score);
  }
  if (constraint == "min_bandwidth_mbps") {
    return "slower than " + number(wanted.min_bandwidth_mbps) + " Mbit/s";
  }
  if (constraint == "max_latency_ms") {
    return "more than " + number(wanted.max_latency_ms) + " ms away";
  }
  if (constraint == "min_memory_gb") {
    return "below " + number(wanted.min_memory_gb) + " GB of memory";
  }
  if (constraint == "features") {
    // Browser tabs lack this feature, however new they are.
    if (std::ranges::count(wanted.features, model::kLargeModulesFeature) > 0) {
      return "unable to run so large a module";
    }
    return "too old for tasks with " + list(wanted.features);
  }
  return "ruled out by " + std::string(constraint);
}

/// Returns the task's constraints without the features that all nodes have, which explain nothing.
model::Constraints without_common_features(const TaskSpec& spec,
                                           const std::vector<NodePtr>& nodes) {
  model::Constraints wanted = *spec.requirements.constraints;
  std::erase_if(wanted.features, [&nodes](const std::string& feature) {
    return std::ranges::all_of(nodes, [&feature](const NodePtr& node) {
      return std::ranges::count(node->registration.features, feature) > 0;
    });
  });
  return wanted;
}

/// How to say of one node, and of several, that what they did rules them out.
struct Exclusion {
  Obstacle obstacle;
  std::string_view one;
  std::string_view several;
};

constexpr std::array<Exclusion, 10> kExclusions{{
    {Obstacle::refuted, "has returned a result that was rejected",
     "have returned results that were rejected"},
    {Obstacle::took_part, "has taken part already", "have taken part already"},
    {Obstacle::handed_back, "has handed it back or lost it", "have handed it back or lost it"},
    {Obstacle::failed, "has failed to run it", "have failed to run it"},
    {Obstacle::same_owner, "has the same owner as a node that has taken part",
     "have the same owner as a node that has taken part"},
    {Obstacle::transient, "is transient, and such nodes could not finish it",
     "are transient, and such nodes could not finish it"},
    {Obstacle::related, "may be the same machine as a node that has taken part",
     "may be the same machine as a node that has taken part"},
    {Obstacle::ends_soon, "has too little time left", "have too little time left"},
    {Obstacle::probation, "is on probation", "are on probation"},
    {Obstacle::excluded, "is excluded from it", "are excluded from it"},
}};

std::vector<std::string> exclusions(const scheduler::WaitStatus& wait_status, std::size_t nodes) {
  std::vector<std::string> phrases;
  for (const auto& [obstacle, one, several] : kExclusions) {
    const std::uint64_t excluded = wait_status.nodes_with(obstacle);
    if (excluded == 0) continue;
    phrases.push_back(fmt::format("{} of {} {}", excluded, nodes, excluded == 1 ? one : several));
  }
  return phrases;
}

/// Says what the next node is needed for.
std::string lacking(const Task& task, const scheduler::WaitStatus& wait_status) {
  if (wait_status.nodes_needed > 1) {
    return "fewer than " + std::to_string(wait_status.nodes_needed) + " nodes can run it";
  }
  if (wait_status.only_to_confirm) return "no other node can confirm its quorum";
  if (wait_status.nodes_with(Obstacle::took_part) == 0) return "no node can run it";
  if (!model::replication_of(task).votes()) return "no other node can run it";
  return task.verification().distinct_owners
             ? "its quorum needs a node of another owner, and none can run it"
             : "its quorum needs another node, and none can run it";
}

/// Explains why too few nodes are able to run the task.
std::string unsuitable(const Task& task, const scheduler::WaitStatus& wait_status,
                       const std::vector<NodePtr>& nodes) {
  const TaskSpec& spec = *task.spec;
  if (nodes.empty()) {
    return task.started > 0 ? "the mesh has no nodes any more" : "no node has joined yet";
  }
  std::vector<std::string> reasons;
  const auto count = [&](const auto& passes, const std::string& otherwise) {
    const auto removed =
        std::ranges::count_if(nodes, [&](const NodePtr& node) { return !passes(*node); });
    if (removed == 0) return;
    reasons.push_back(std::to_string(removed) + " of " + std::to_string(nodes.size()) +
                      (removed == 1 ? " is " : " are ") + otherwise);
  };
  const model::Constraints wanted = without_common_features(spec, nodes);
  for (const scheduler::ConstraintCheck& each : scheduler::constraints()) {
    count([&](const Node& node) { return each.passes(node, wanted); }, failing(each.name, wanted));
  }
  count([](const Node& node) { return node.in_cooldown || scheduler::accepts_work(node); },
        "offline, draining or in safe mode");
  count([](const Node& node) { return !node.in_cooldown; },
        "getting no work for a while, after handing back tasks or returning a wrong result");
  count([&](const Node& node) { return scheduler::has_memory(node, spec); },
        "below the " + std::to_string(spec.memory_mb()) + " MiB of memory that it needs");
  // Releases up to 0.3.0 give this sentence for a task that was only refused, and `refused_by`
  // names the nodes that did.
  const bool is_only_refused = task.refusals && task.node_results.empty() && task.leases.empty();
  if (reasons.empty() || !is_only_refused) {
    const std::vector<std::string> first = exclusions(wait_status, nodes.size());
    reasons.insert(reasons.begin(), first.begin(), first.end());
  }
  if (reasons.empty()) reasons.push_back("the mesh has only " + std::to_string(nodes.size()));
  return lacking(task, wait_status) + ": " + list(reasons);
}

/// Returns why a suitable node cannot start the task now, or an empty string if it can.
std::string busy_reason(const Node& node, const TaskSpec& spec) {
  if (scheduler::is_paused(node)) return node.telemetry->paused;
  return scheduler::has_free_thread(node) && scheduler::has_room(node, spec) ? "" : "busy";
}

std::string awaited(const NodeId& drawn) {
  return "node " + drawn.value + " was drawn for its next run, and is not free yet";
}

std::string busy_nodes(const TaskSpec& spec, const std::vector<NodePtr>& nodes) {
  std::vector<std::string> busy_reasons;
  for (const NodePtr& node : nodes) {
    if (!is_suitable(*node, spec)) continue;
    if (std::string why = busy_reason(*node, spec); !why.empty()) {
      busy_reasons.push_back(node->id().value + ": " + std::move(why));
    }
  }
  return list(busy_reasons);
}

std::string gang_remark(const TaskSpec& spec, const std::vector<NodePtr>& nodes) {
  const std::string busy = busy_nodes(spec, nodes);
  return busy.empty() ? "" : " (" + busy + ")";
}

std::string reservation(const TaskSpec& spec, const scheduler::WaitStatus& wait_status,
                        const std::vector<NodePtr>& nodes) {
  std::vector<std::string> names;
  for (const NodeId& node : wait_status.reserved) names.push_back(node.value);
  if (wait_status.nodes_needed > 1) {
    return fmt::format("it needs {} nodes at once, and reserves them as they become free{}{}",
                       wait_status.nodes_needed, gang_remark(spec, nodes),
                       names.empty() ? "" : "; so far it has " + list(names));
  }
  if (names.empty()) {
    return "the nodes that could start it now are reserved for a task that would otherwise starve";
  }
  return fmt::format(
      "it has reserved a thread and {} MiB on {}, and starts when tasks there have ended or "
      "another node has room",
      spec.memory_mb(), names.front());
}

std::string running(const Task& task, const scheduler::WaitStatus& wait_status) {
  std::vector<std::string> running;
  std::vector<std::string> preparing;
  std::vector<std::string> queued;
  for (const model::Lease& lease : task.leases) {
    auto& others = std::ranges::count(wait_status.queued, lease.epoch) > 0 ? queued : running;
    (is_preparing(wait_status, lease) ? preparing : others)
        .push_back(lease.node.value + (lease.copy ? " (a copy)" : ""));
  }
  std::vector<std::string> phrases;
  const auto add = [&phrases](const std::vector<std::string>& nodes, const char* state) {
    if (!nodes.empty())
      phrases.push_back(list(nodes) + (nodes.size() == 1 ? " is " : " are ") + state);
  };
  if (!running.empty()) phrases.push_back("it runs on " + list(running));
  add(preparing, "still downloading and compiling what it needs");
  add(queued, "busy with other tasks, and will start it when a thread is free");
  return phrases.empty() ? "it is running" : fmt::format("{}", fmt::join(phrases, "; "));
}

/// Says how the ends of nodes affect an active task, or returns an empty string if they do not.
std::string time_remark(const Task& task, const std::vector<NodePtr>& nodes) {
  if (const std::uint32_t needed = task.time_need->seconds; needed > 0) {
    return fmt::format(
        "; an attempt was cut short by the time limit of its node, so it needs a node with at "
        "least {} s left",
        needed);
  }
  if (task.stretches) return {};  // Such a task is meant to outlast its nodes.
  const std::chrono::seconds limit(task.spec->requirements.max_execution_time_sec);
  for (const NodePtr& node : nodes) {
    const auto lease = std::ranges::find(task.leases, node->id(), &model::Lease::node);
    if (lease != task.leases.end() && node->ends_at && *node->ends_at < lease->granted_at + limit) {
      return fmt::format("; {} ends at {}, before the task's time limit", node->id().value,
                         to_rfc3339(*node->ends_at));
    }
  }
  return {};
}

/// Returns why the latest stretch was put off, if the task is waiting to repeat it.
std::string put_off_because(const Task& task) {
  if (!task.stretches || !task.history || task.history->leases.empty()) return {};
  const model::EndedLease& last = task.history->leases.back();
  return last.outcome == RunStatus::handed_back && !last.detail.empty() ? ": " + last.detail : "";
}

/// Names the trouble with machines that has held up a task without counting against it.
std::string trouble_remark(const Task& task, const scheduler::WaitStatus& wait_status) {
  std::string text;
  if (!wait_status.unstored.empty()) {
    text += "; results of " + wait_status.unstored.front().value +
            " have had to wait for the coordinator's storage";
  }
  if (!task.stretches) return text;
  if (task.refusals && wait_status.waiting_for == WaitReason::eligible_nodes) {
    const model::Attempt& last = task.refusals->back();
    if (!last.detail.empty()) text += "; " + last.node.value + " said: " + last.detail;
  }
  if (wait_status.fit_node_until) {
    text += "; it waits until " + to_rfc3339(*wait_status.fit_node_until) +
            " for a node that can continue it";
  }
  for (const NodeId& node : task.stretches->slow_nodes) {
    if (!std::ranges::binary_search(task.stretches->team, node)) continue;
    text += "; " + node.value + " is much slower than another replica, and sets the pace";
  }
  if (task.stretches->lost_states > 0) {
    text += "; it has had to repeat work, because a saved state was damaged or missing";
  }
  return text;
}

std::string predecessors(const scheduler::WaitStatus& wait_status) {
  std::vector<std::string> names;
  for (const TaskId& id : wait_status.tasks_before) names.push_back("task " + id.to_string());
  for (const model::SetId& id : wait_status.sets_before) names.push_back("set " + id.to_string());
  return list(names);
}

std::string reason(const Task& task, const scheduler::WaitStatus& wait_status,
                   const std::vector<NodePtr>& nodes) {
  if (task.spec->borrowed && wait_status.waiting_for != WaitReason::other_tasks) {
    return "the files that it reads are being copied from the tasks that wrote them";
  }
  switch (wait_status.waiting_for) {
    case WaitReason::nothing:
      return "it has ended";
    case WaitReason::result:
      if (wait_status.drawn) return running(task, wait_status) + "; " + awaited(*wait_status.drawn);
      if (wait_status.eligible() >= wait_status.nodes_needed) return running(task, wait_status);
      return running(task, wait_status) + "; " + unsuitable(task, wait_status, nodes);
    case WaitReason::verification:
      return "its result is being verified";
    case WaitReason::back_off:
      return "it will be retried at " + to_rfc3339(wait_status.until.value_or(task.not_before)) +
             put_off_because(task);
    case WaitReason::eligible_nodes:
      return unsuitable(task, wait_status, nodes);
    case WaitReason::free_slots:
      return wait_status.drawn
                 ? awaited(*wait_status.drawn)
                 : "no node that can run it is free: " + busy_nodes(*task.spec, nodes);
    case WaitReason::quota:
      return "its owner is already running as many tasks as allowed";
    case WaitReason::reservation:
      return reservation(*task.spec, wait_status, nodes);
    case WaitReason::other_tasks:
      return "it is waiting for " + predecessors(wait_status) + ", which must end first";
    case WaitReason::turn:
      break;
  }
  const std::uint64_t before = wait_status.position.value_or(0);
  const std::uint64_t asking = wait_status.nodes_with(Obstacle::none);
  if (before > 0) {
    return std::to_string(before) + (before == 1 ? " task comes" : " tasks come") + " before it";
  }
  if (asking >= wait_status.nodes_needed) return "it is next in line";
  return wait_status.nodes_needed > 1
             ? "too few of the nodes that can run it are free and asking for work" +
                   gang_remark(*task.spec, nodes)
             : "no node that can run it is asking for work";
}

}  // namespace

bool is_suitable(const Node& node, const TaskSpec& spec) {
  return scheduler::accepts_work(node) && scheduler::has_memory(node, spec) &&
         scheduler::meets(node, spec.requirements.constraints);
}

bool is_preparing(const scheduler::WaitStatus& wait_status, const model::Lease& lease) {
  return std::ranges::find(wait_status.preparing, lease.epoch) != wait_status.preparing.end();
}

std::string explain(const Task& task, const scheduler::WaitStatus& wait_status,
                    const std::vector<NodePtr>& nodes) {
  std::string text = reason(task, wait_status, nodes);
  if (is_final(task.status)) return text;
  if (wait_status.answers_differ) text.insert(0, "its answers differ, and ");
  if (wait_status.is_answer_held) {
    text +=
        "; its answer is not accepted alone, because its node disagrees with another one about "
        "another task";
  }
  if (wait_status.capped_priority && task.status == model::TaskStatus::pending) {
    text += fmt::format("; its priority counts as {}, which is its owner's limit",
                        *wait_status.capped_priority);
  }
  text += time_remark(task, nodes);
  text += trouble_remark(task, wait_status);
  if (const auto gas = advised_checkpoint_gas(task, nodes)) {
    text += fmt::format(
        "; its nodes end before it can reach a checkpoint, so if it must outlast them, cancel it "
        "and retry it with {}--checkpoint-gas {}",
        task.stretches->verified.state ? "--resume " : "", *gas);
  }
  if (task.stretches && task.stretches->verified.state) {
    text += "; its work is safe up to " + std::to_string(task.stretches->verified.gas()) + " gas";
  }
  if (task.failures.empty()) return text;
  const model::Attempt& last = task.failures.back();
  text += "; the last attempt ended on " + last.node.value + " with " +
          std::string(to_string(last.outcome));
  return last.detail.empty() ? text : text + ": " + last.detail;
}

}  // namespace vcp::rest
