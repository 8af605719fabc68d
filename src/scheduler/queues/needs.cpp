// SPDX-License-Identifier: Apache-2.0
#include "needs.hpp"

#include <algorithm>
#include <bit>
#include <functional>
#include <limits>
#include <utility>

#include "vcp/base/text/append.hpp"

namespace vcp::scheduler {
namespace {

constexpr double kInfinity = std::numeric_limits<double>::infinity();

/// A latency is negated, because less of it is better.
Amounts amounts_of(const TaskSpec& spec) {
  const Constraints& wanted = *spec.requirements.constraints;
  return {static_cast<double>(spec.memory_mb()), wanted.min_memory_gb.value_or(-kInfinity),
          wanted.min_health_score.value_or(-kInfinity),
          wanted.min_bandwidth_mbps.value_or(-kInfinity),
          -wanted.max_latency_ms.value_or(kInfinity)};
}

void add_text(std::string& key, std::string_view text) {
  append(key, object_bytes(text.size()), text);
}

}  // namespace

Needs::Needs(std::string needs_key, const TaskSpec& spec, std::uint64_t its_number)
    : key(std::move(needs_key)),
      number(its_number),
      memory_mb(spec.memory_mb()),
      constraints(spec.requirements.constraints),
      amounts(amounts_of(spec)) {}

bool has_bounds(const Constraints& wanted) {
  return wanted.min_memory_gb || wanted.min_health_score || wanted.min_bandwidth_mbps ||
         wanted.max_latency_ms;
}

BoxedDefault<Constraints> without_bounds(const BoxedDefault<Constraints>& wanted) {
  Constraints rest = *wanted;
  rest.min_memory_gb = rest.min_health_score = rest.min_bandwidth_mbps = rest.max_latency_ms = {};
  return rest;
}

Amounts amounts_of(const Node& node, bool with_bounds) {
  const double memory_gb = node.registration.capabilities.memory_gb;
  if (!with_bounds) return {memory_gb * 1024, kInfinity, kInfinity, kInfinity, kInfinity};
  const double latency_ms =
      node.telemetry ? node.telemetry->avg_latency_ms.value_or(kInfinity) : kInfinity;
  return {memory_gb * 1024, memory_gb, node.health_score(), node.bandwidth_mbps(), -latency_ms};
}

bool covers(const Amounts& offered, const Amounts& needed) {
  return std::ranges::equal(offered, needed, std::greater_equal());
}

std::string family_key(const TaskSpec& spec, Strategy strategy) {
  std::string key;
  const bool has_quorums = may_need_quorum(spec);
  append(key, object_bytes(strategy), object_bytes(has_quorums));
  if (spec.requirements.constraints.is_default()) return key;
  const Constraints& wanted = *spec.requirements.constraints;
  key.push_back(has_bounds(wanted) ? 1 : 0);
  key.push_back(wanted.require_gpu ? 1 : 0);
  key.push_back(wanted.node_type ? static_cast<char>(*wanted.node_type) : '\xff');
  append(key, object_bytes(wanted.regions.size()), object_bytes(wanted.labels.size()),
         object_bytes(wanted.features.size()));
  for (const std::string& region : wanted.regions) add_text(key, region);
  for (const auto& [name, value] : wanted.labels) {
    add_text(key, name);
    key.push_back(value ? 1 : 0);
    if (value) add_text(key, *value);
  }
  for (const std::string& feature : wanted.features) add_text(key, feature);
  return key;
}

std::string needs_key(const TaskSpec& spec, Strategy strategy) {
  std::string key = family_key(spec, strategy);
  key += object_bytes(spec.memory_mb());
  if (spec.requirements.constraints.is_default()) return key;
  for (const double amount : amounts_of(spec)) {
    key += object_bytes(std::bit_cast<std::uint64_t>(amount));
  }
  return key;
}

}  // namespace vcp::scheduler
