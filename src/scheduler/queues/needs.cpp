// SPDX-License-Identifier: Apache-2.0
#include "needs.hpp"

#include <algorithm>
#include <bit>
#include <functional>
#include <optional>
#include <utility>

#include "vcp/base/text/append.hpp"

namespace vcp::scheduler {
namespace {

/// A constraint that is a number, and what a node offers for it.
struct Bound {
  std::optional<double> Constraints::* wanted;
  double (*offered)(const Node&);
  double sign = 1;  ///< It is negative if less is better.
};

constexpr std::array<Bound, std::tuple_size_v<Amounts> - 1> kBounds{{
    {&Constraints::min_memory_gb,
     [](const Node& node) { return node.registration.capabilities.memory_gb; }},
    {&Constraints::min_health_score, [](const Node& node) { return node.health_score(); }},
    {&Constraints::min_bandwidth_mbps, [](const Node& node) { return node.bandwidth_mbps(); }},
    {&Constraints::max_latency_ms,
     [](const Node& node) {
       return node.telemetry ? node.telemetry->avg_latency_ms.value_or(kInfinity) : kInfinity;
     },
     -1},
}};

Amounts amounts_of(const TaskSpec& spec) {
  Amounts amounts{static_cast<double>(spec.memory_mb())};
  std::ranges::transform(kBounds, amounts.begin() + 1, [&spec](const Bound& bound) {
    const std::optional<double>& wanted = (*spec.requirements.constraints).*bound.wanted;
    return wanted ? bound.sign * *wanted : -kInfinity;
  });
  return amounts;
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
  return std::ranges::any_of(
      kBounds, [&](const Bound& bound) { return (wanted.*bound.wanted).has_value(); });
}

BoxedDefault<Constraints> without_bounds(const BoxedDefault<Constraints>& wanted) {
  Constraints rest = *wanted;
  for (const Bound& bound : kBounds) (rest.*bound.wanted).reset();
  return rest;
}

Amounts amounts_of(const Node& node, bool with_bounds) {
  Amounts amounts{node.registration.capabilities.memory_gb * 1024};
  std::ranges::transform(kBounds, amounts.begin() + 1, [&](const Bound& bound) {
    return with_bounds ? bound.sign * bound.offered(node) : kInfinity;
  });
  return amounts;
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
