// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "vcp/base/boxed.hpp"
#include "vcp/base/description.hpp"
#include "vcp/model/node.hpp"

/// The demands that a task makes on the nodes that run it.
namespace vcp::model {

/// The most nodes that one task can ask for.
inline constexpr std::uint32_t kMaxRanks = 1'000;

/// Labels that a node must have. A label without a value matches any value.
using WantedLabels = std::vector<std::pair<std::string, std::optional<std::string>>>;

inline constexpr FieldSpec kWantedLabels{
    .name = "labels",
    .help = "Labels that a node must have: the value, or `true` for any value.",
    .greatest = 256,
    .count = 64,
    .key = 64,
    .example = R"({"zone": "b", "ssd": true})"};

/// The conditions that a node must meet to run a task.
struct Constraints {
  bool require_gpu = false;
  std::optional<NodeType> node_type = {};
  std::vector<std::string> regions = {};  ///< Allowed regions. Empty allows all.
  WantedLabels labels = {};
  std::optional<double> min_health_score = {};
  std::optional<double> min_bandwidth_mbps = {};
  std::optional<double> max_latency_ms = {};
  std::optional<double> min_memory_gb = {};
  std::vector<std::string> features = {};  ///< Derived from the task and its module.

  friend bool operator==(const Constraints&, const Constraints&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Constraints> auto& r) {
  visit(r.require_gpu, {.name = "require_gpu"});
  bool require_proof = false;  // Only validated; the proof itself is in `verification`.
  visit(require_proof, {.name = "require_proof",
                        .help = "Only valid if the `verification` mode is `proof`.",
                        .stored = false});
  visit(r.regions, {.name = "regions",
                    .help = "The node must be in one of these regions. Empty allows any region.",
                    .least = 1,
                    .greatest = 32,
                    .count = 64});
  visit(r.node_type, {.name = "node_type", .schema = "NodeType"});
  visit(r.labels, kWantedLabels);
  visit(r.min_health_score, {.name = "min_health_score", .greatest = 100});
  visit(r.min_bandwidth_mbps, {.name = "min_bandwidth_mbps"});
  visit(r.max_latency_ms,
        {.name = "max_latency_ms", .help = "Excludes nodes that have not measured their latency."});
  visit(r.min_memory_gb, {.name = "min_memory_gb"});
  visit(r.features, {.since = 2});
}

/// The longest time limit of a task without checkpoints.
inline constexpr std::uint32_t kMaxPlainSeconds = 3'600;

/// The longest time limit of a task with checkpoints, and of all segments of a run together.
inline constexpr std::uint64_t kMaxRunSeconds = 30ULL * 24 * 3'600;

/// Specifies which nodes may run a task, how many it needs, and how long it may run.
struct Requirements {
  std::uint32_t min_nodes = 1;
  std::uint32_t max_execution_time_sec = 60;
  BoxedDefault<Constraints> constraints;

  friend bool operator==(const Requirements&, const Requirements&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Requirements> auto& r) {
  visit(r.min_nodes, {.name = "min_nodes",
                      .help = "How many different nodes run the task, each with its own rank. They "
                              "all start together.",
                      .least = 1,
                      .greatest = kMaxRanks});
  visit(r.max_execution_time_sec,
        {.name = "max_execution_time_sec",
         .help = "More than 3600 needs `checkpoints`, and then applies to all stretches together.",
         .least = 1,
         .greatest = kMaxRunSeconds});
  visit(r.constraints, Flat{});
}

}  // namespace vcp::model
