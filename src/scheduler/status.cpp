// SPDX-License-Identifier: Apache-2.0
#include "vcp/scheduler/status.hpp"

#include <array>
#include <cmath>
#include <numeric>
#include <utility>

#include "vcp/scheduler/constraints.hpp"
#include "verification/rules/trust.hpp"

namespace vcp::scheduler {
namespace {

constexpr std::array<std::string_view, 10> kWaitReasons{
    "nothing",    "result", "verification", "back_off", "eligible_nodes",
    "free_slots", "quota",  "reservation",  "turn",     "other_tasks"};

}  // namespace

Counts::Contribution Counts::of(const Node& node) {
  return {
      .status = node.status(),
      .cores = node.offline ? 0 : node.registration.capabilities.cpu_cores,
      .threads = node.offline ? 0 : node.registration.threads,
      .memory_mb = node.offline ? 0 : memory_mb_of(node),
      .health_micros = static_cast<std::uint64_t>(std::llround(node.health_score() * 1e6)),
      .error_nanos = static_cast<std::uint64_t>(std::llround(error_rate(track_record(node)) * 1e9)),
      .on_probation = node.is_on_probation(),
      .is_paused = node.status() == NodeStatus::online && is_paused(node)};
}

void Counts::add(const Contribution& node) {
  ++nodes[std::to_underlying(node.status)];
  cores += node.cores;
  threads += node.threads;
  memory_mb += node.memory_mb;
  health_micros += node.health_micros;
  error_nanos += node.error_nanos;
  if (node.on_probation) ++on_probation;
  if (node.is_paused) ++paused;
}

void Counts::subtract(const Contribution& node) {
  --nodes[std::to_underlying(node.status)];
  cores -= node.cores;
  threads -= node.threads;
  memory_mb -= node.memory_mb;
  health_micros -= node.health_micros;
  error_nanos -= node.error_nanos;
  if (node.on_probation) --on_probation;
  if (node.is_paused) --paused;
}

std::uint64_t Counts::all_nodes() const {
  return std::accumulate(nodes.begin(), nodes.end(), std::uint64_t{0});
}

double Counts::average_health() const {
  const std::uint64_t all = all_nodes();
  return all == 0 ? 0 : static_cast<double>(health_micros) / 1e6 / static_cast<double>(all);
}

std::span<const std::string_view> names_of(WaitReason) { return kWaitReasons; }

std::string_view to_string(WaitReason reason) { return kWaitReasons[std::to_underlying(reason)]; }

}  // namespace vcp::scheduler
