// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "records/records.hpp"
#include "vcp/base/description.hpp"
#include "vcp/base/hash.hpp"

/// The records of a job's global models, and of the choice among them.
namespace vcp::server {

/// The evaluations of one model by the metric that the job chooses by.
struct FlScore {
  std::uint64_t clients = 0;
  Digest coverage = {};  ///< equal for the same clients, in whatever order they have reported
  double weight = 0;     ///< in proportion to their samples
  double weighted_sum = 0;

  [[nodiscard]] double value() const { return weighted_sum / weight; }

  friend bool operator==(const FlScore&, const FlScore&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<FlScore> auto& r) {
  visit(r.clients, r.coverage, r.weight, r.weighted_sum);
}

/// A global model, and the round that trains from it.
struct FlModel {
  std::uint64_t round = 0;
  StoredFile file;
  bool is_clipped = false;  ///< whether it was made from clipped values
  FlScore score = {};       ///< stays empty unless the job keeps its best model

  friend bool operator==(const FlModel&, const FlModel&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<FlModel> auto& r) {
  visit(r.round, r.file);
  visit(r.is_clipped, {.since = 6});
  visit(r.score, {.since = 6});
}

enum class FlGoal : std::uint8_t { max, min };

inline constexpr std::array<std::string_view, 2> kFlGoals{"max", "min"};

[[nodiscard]] inline std::span<const std::string_view> names_of(FlGoal) { return kFlGoals; }

/// The member `keep_best` of a job.
struct FlKeepBest {
  std::string metric = {};
  FlGoal goal = FlGoal::max;
  std::optional<std::uint64_t> patience = {};
  double min_improvement = 0;
};

template <class Visitor>
void describe(Visitor& visit, Is<FlKeepBest> auto& r) {
  visit(r.metric, {.name = "metric",
                   .help = "A metric of the clients' evaluations.",
                   .least = 1,
                   .greatest = 128,
                   .text = Text::one_line,
                   .required = true});
  visit(r.goal, {.name = "goal", .help = "Whether high or low values are good.", .required = true});
  visit(r.patience, {.name = "patience",
                     .help = "The job completes once this many rounds after the best were compared "
                             "with it and were no better. By default, it runs all its rounds.",
                     .least = 1,
                     .greatest = 100'000,
                     .empty = Empty::left_out});
  visit(r.min_improvement, {.name = "min_improvement",
                            .help = "A round is better only by more than this.",
                            .greatest = 1e300});
}

/// The best model so far. The job's owner holds another reference to its file.
struct FlChoice {
  FlModel model = {};
  std::uint64_t no_better = 0;  ///< the later rounds that were compared with it
  std::uint64_t waived = 0;     ///< those of them that preceded an extension of the job
};

template <class Visitor>
void describe(Visitor& visit, Is<FlChoice> auto& r) {
  visit(r.model, r.no_better, r.waived);
}

}  // namespace vcp::server
