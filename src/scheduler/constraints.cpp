// SPDX-License-Identifier: Apache-2.0
#include "vcp/scheduler/constraints.hpp"

#include <algorithm>
#include <array>

namespace vcp::scheduler {
namespace {

bool region(const Node& node, const Constraints& wanted) {
  return wanted.regions.empty() ||
         std::ranges::find(wanted.regions, node.registration.region) != wanted.regions.end();
}

bool node_type(const Node& node, const Constraints& wanted) {
  const NodeType type = node.registration.type;
  return !wanted.node_type || *wanted.node_type == NodeType::any || type == NodeType::any ||
         type == *wanted.node_type;
}

bool gpu(const Node& node, const Constraints& wanted) {
  return !wanted.require_gpu || node.registration.capabilities.gpu_available;
}

bool labels(const Node& node, const Constraints& wanted) {
  return std::ranges::all_of(wanted.labels, [&node](const auto& label) {
    const auto found = node.registration.labels.find(label.first);
    return found != node.registration.labels.end() &&
           (!label.second || *label.second == found->second);
  });
}

bool health(const Node& node, const Constraints& wanted) {
  return !wanted.min_health_score || node.health_score() >= *wanted.min_health_score;
}

bool bandwidth(const Node& node, const Constraints& wanted) {
  return !wanted.min_bandwidth_mbps || node.bandwidth_mbps() >= *wanted.min_bandwidth_mbps;
}

/// Checks the latency limit. A node that has not measured its latency fails any limit.
bool latency(const Node& node, const Constraints& wanted) {
  if (!wanted.max_latency_ms) return true;
  return node.telemetry && node.telemetry->avg_latency_ms &&
         *node.telemetry->avg_latency_ms <= *wanted.max_latency_ms;
}

bool memory(const Node& node, const Constraints& wanted) {
  return !wanted.min_memory_gb || node.registration.capabilities.memory_gb >= *wanted.min_memory_gb;
}

bool features(const Node& node, const Constraints& wanted) {
  return std::ranges::all_of(wanted.features, [&node](const std::string& feature) {
    // A state holds counts of gas, so it means something only under one set of rules.
    if (feature == kCheckpointsFeature && rules_of(node.registration.engine) != kCurrentRules) {
      return false;
    }
    return std::ranges::find(node.registration.features, feature) !=
           node.registration.features.end();
  });
}

constexpr std::array<ConstraintCheck, 9> kConstraints{{{"regions", region},
                                                       {"node_type", node_type},
                                                       {"require_gpu", gpu},
                                                       {"labels", labels},
                                                       {"min_health_score", health},
                                                       {"min_bandwidth_mbps", bandwidth},
                                                       {"max_latency_ms", latency},
                                                       {"min_memory_gb", memory},
                                                       {"features", features}}};

}  // namespace

std::span<const ConstraintCheck> constraints() { return kConstraints; }

bool meets(const Node& node, const BoxedDefault<Constraints>& wanted) {
  return wanted.is_default() ||
         std::ranges::all_of(kConstraints, [&](const ConstraintCheck& constraint) {
           return constraint.passes(node, *wanted);
         });
}

bool accepts_work(const Node& node) {
  return !node.offline && !node.draining && !node.in_cooldown && (!node.safe_mode || node.trial);
}

bool is_unfit(const Node& node, const Task& task) {
  if (avoids_transient_nodes(task) && node.is_transient()) return true;
  const auto keeps_losing_it = [&node](const Drop& drop) {
    return drop.node == node.id() && has_lost_too_often(drop);
  };
  if (std::ranges::any_of(*task.drops, keeps_losing_it)) return true;
  return task.refusals && std::ranges::count(*task.refusals, node.id(), &Attempt::node) > 0;
}

std::uint64_t memory_mb_of(const Node& node) {
  constexpr double kMostMb = 1e12;  // Sums over all nodes must not overflow.
  const double declared = node.registration.capabilities.memory_gb * 1024;
  return static_cast<std::uint64_t>(std::clamp(declared, 0.0, kMostMb));
}

bool has_memory(const Node& node, std::uint64_t needed_mb) {
  return node.registration.capabilities.memory_gb * 1024 >= static_cast<double>(needed_mb);
}

bool has_memory(const Node& node, const TaskSpec& spec) {
  return has_memory(node, spec.memory_mb());
}

bool has_room(const Node& node, const TaskSpec& spec) {
  return node.slots_free() > 0 && has_memory(node, node.memory_with(spec.memory_mb()));
}

}  // namespace vcp::scheduler
