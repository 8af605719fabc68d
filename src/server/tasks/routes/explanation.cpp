// SPDX-License-Identifier: Apache-2.0
#include "explanation.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "vcp/base/time.hpp"

namespace vcp::rest {

using model::Node;
using model::NodePtr;
using model::Task;
using model::TaskSpec;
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
  if (constraint == "features") return "too old for tasks with " + list(wanted.features);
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

/// Explains why too few nodes are able to run the task.
std::string unsuitable(const Task& task, const std::vector<NodePtr>& nodes) {
  const TaskSpec& spec = *task.spec;
  if (nodes.empty()) return "no node has joined yet";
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
  count(scheduler::accepts_work, "offline, draining or in safe mode");
  count([&](const Node& node) { return scheduler::has_memory(node, spec); },
        "below the " + std::to_string(spec.memory_mb()) + " MiB of memory that it needs");
  if (scheduler::avoids_transient_nodes(task)) {
    count([](const Node& node) { return !node.is_transient(); },
          "transient, and such nodes could not finish it");
  }
  const std::uint32_t needed = spec.requirements.min_nodes;
  const std::string found =
      needed > 1 ? "fewer than " + std::to_string(needed) + " nodes" : "no node";
  return found + " can run it: " + list(reasons);
}

std::string busy(const TaskSpec& spec, const std::vector<NodePtr>& nodes) {
  std::vector<std::string> busy_reasons;
  for (const NodePtr& node : nodes) {
    if (!is_suitable(*node, spec)) continue;
    if (std::string why = busy_reason(*node, spec); !why.empty()) {
      busy_reasons.push_back(node->id().value + ": " + std::move(why));
    }
  }
  return "no node that can run it is free: " + list(busy_reasons);
}

std::string running(const Task& task, const scheduler::WaitStatus& wait_status) {
  std::vector<std::string> running;
  std::vector<std::string> preparing;
  for (const model::Lease& lease : task.leases) {
    (is_preparing(wait_status, lease) ? preparing : running)
        .push_back(lease.node.value + (lease.copy ? " (a copy)" : ""));
  }
  std::string runs = "it runs on " + list(running);
  if (preparing.empty()) return runs;
  const std::string waits = list(preparing) + (preparing.size() == 1 ? " is" : " are") +
                            " still downloading and compiling what it needs";
  return running.empty() ? waits : runs + "; " + waits;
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
      return running(task, wait_status);
    case WaitReason::verification:
      return "its result is being verified";
    case WaitReason::back_off:
      return "it will be retried at " + to_rfc3339(wait_status.until.value_or(task.not_before));
    case WaitReason::eligible_nodes:
      return unsuitable(task, nodes);
    case WaitReason::free_slots:
      return busy(*task.spec, nodes);
    case WaitReason::quota:
      return "its owner is already running as many tasks as allowed";
    case WaitReason::reservation:
      return "nodes are being kept free until there are enough for a task that needs several at "
             "once";
    case WaitReason::other_tasks:
      return "it is waiting for " + predecessors(wait_status) + ", which must end first";
    case WaitReason::turn:
      break;
  }
  const std::uint64_t before = wait_status.position.value_or(0);
  if (before == 0) return "it is next in line";
  return std::to_string(before) + (before == 1 ? " task comes" : " tasks come") + " before it";
}

}  // namespace

bool is_suitable(const Node& node, const TaskSpec& spec) {
  return scheduler::accepts_work(node) && scheduler::has_memory(node, spec) &&
         scheduler::meets(node, spec.requirements.constraints);
}

bool is_preparing(const scheduler::WaitStatus& wait_status, const model::Lease& lease) {
  return std::ranges::find(wait_status.preparing, lease.epoch) != wait_status.preparing.end();
}

std::string busy_reason(const Node& node, const TaskSpec& spec) {
  if (node.telemetry && !node.telemetry->paused.empty()) return node.telemetry->paused;
  return scheduler::has_room(node, spec) ? "" : "busy";
}

std::string explain(const Task& task, const scheduler::WaitStatus& wait_status,
                    const std::vector<NodePtr>& nodes) {
  std::string text = reason(task, wait_status, nodes);
  if (task.failures.empty() || is_final(task.status)) return text;
  const model::Attempt& last = task.failures.back();
  text += "; the last attempt ended on " + last.node.value + " with " +
          std::string(to_string(last.outcome));
  return last.detail.empty() ? text : text + ": " + last.detail;
}

}  // namespace vcp::rest
