// SPDX-License-Identifier: Apache-2.0
#include "vcp/model/node.hpp"

#include <algorithm>
#include <cmath>

namespace vcp::model {
namespace {

/// The confirmed results that end the first probation. Each further offence doubles them.
constexpr std::uint32_t kFirstProbation = 20;
constexpr std::uint64_t kMaxProbationDoublings = 7;

/// Each offence halves the share of a node on probation, up to this many times.
constexpr std::uint64_t kMaxShareHalvings = 4;

/// Without credit, a node's share grows from 1 to kEstablishedShare over this many results.
constexpr std::uint32_t kEstablishedAfter = 30;
constexpr double kEstablishedShare = 4;

}  // namespace

double SafetyPolicy::latency_bound_ms() const {
  constexpr double kDefaultOfOldRecords = 100;
  const bool old = !has_explicit_latency && max_latency_ms == kDefaultOfOldRecords;
  return old ? SafetyPolicy().max_latency_ms : max_latency_ms;
}

NodeStatus Node::status() const {
  if (offline) return NodeStatus::offline;
  if (draining) return NodeStatus::draining;
  if (safe_mode) return NodeStatus::safe_mode;
  return NodeStatus::online;
}

std::uint32_t Node::slots_free() const {
  return registration.slots > leases ? registration.slots - leases : 0;
}

bool Node::is_transient() const {
  return std::ranges::count(registration.features, kTransientFeature) > 0;
}

std::string Node::party() const {
  return registration.invited_with ? "node " + id().value : registration.owner;
}

std::string Node::host_of_party() const {
  return registration.host.empty() ? "" : party() + '/' + registration.host;
}

std::uint32_t Node::probation_left() const {
  if (offences() == 0) return 0;
  const std::uint64_t earlier = offences() + served_offences - 1;
  const std::uint32_t length = kFirstProbation << std::min(earlier, kMaxProbationDoublings);
  return length - std::min(length, valid_in_a_row + confirmed_stretches);
}

double Node::share() const {
  const double standing =
      1 + (kEstablishedShare - 1) * std::min(valid_in_a_row, kEstablishedAfter) / kEstablishedAfter;
  const double earned =
      credit >= 0 ? standing + credit : standing * std::exp2(1.0 * credit / kCreditPerDrop);
  return is_on_probation() ? earned / (1U << std::min(offences(), kMaxShareHalvings)) : earned;
}

std::uint64_t Node::memory_with(std::uint64_t memory_mb) const {
  return std::min(reserved_mb + memory_mb, registration.threads * std::max(largest_mb, memory_mb));
}

double Node::bandwidth_mbps() const {
  const bool measured = telemetry && telemetry->bandwidth_mbps;
  return measured ? *telemetry->bandwidth_mbps : registration.capabilities.bandwidth_mbps;
}

double Node::reputation() const {
  const double runs = static_cast<double>(completed + failed);
  if (runs == 0 && disputed == 0) return 0.5;
  const double success_rate = runs == 0 ? 0.5 : static_cast<double>(completed) / runs;
  const double penalty = std::min(0.05 * static_cast<double>(disputed), 0.3);
  return std::clamp(success_rate - penalty, 0.0, 1.0);
}

double Node::health_score() const {
  static const Telemetry kNothing;
  const Telemetry& measured = telemetry ? *telemetry : kNothing;
  const double bandwidth = std::clamp(bandwidth_mbps() / 1000, 0.0, 1.0);
  const double latency =
      measured.avg_latency_ms ? std::clamp(1 - *measured.avg_latency_ms / 100, 0.0, 1.0) : 1.0;
  const double load =
      measured.cpu_usage_percent.value_or(0) + measured.memory_usage_percent.value_or(0);
  const double compute = std::clamp((200 - load) / 200, 0.0, 1.0);
  return 100 * (0.4 * bandwidth + 0.3 * latency + 0.2 * compute + 0.1 * reputation());
}

}  // namespace vcp::model
