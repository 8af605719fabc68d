// SPDX-License-Identifier: Apache-2.0
// The part of FlJobEditor that keeps a job's best model.
#include <algorithm>
#include <cmath>
#include <tuple>

#include "editor.hpp"
#include "engine/transaction.hpp"
#include "state/training/metrics.hpp"

namespace vcp::server {

namespace {

/// Equal means differ in their last bits if their evaluations arrive in another order.
constexpr double kScoreTolerance = 1e-12;

/// Values over different clients say nothing about each other, so the wider coverage wins.
bool beats(const FlScore& score, const FlScore& best, const FlKeepBest& rule) {
  if (score.coverage != best.coverage) {
    return std::tie(score.clients, score.weight) > std::tie(best.clients, best.weight);
  }
  const double rise = score.value() - best.value();
  return (rule.goal == FlGoal::max ? rise : -rise) >
         rule.min_improvement + kScoreTolerance * std::abs(best.value());
}

bool is_compared_with(const FlModel& model, const FlModel& best) {
  return model.round > best.round && model.score.coverage == best.score.coverage;
}

}  // namespace

void FlJobEditor::add_score(std::uint64_t round, const Digest& coverage, std::uint64_t clients,
                            std::uint64_t samples, double value) {
  const auto model = std::ranges::find(job_.models, round + 1, &FlModel::round);
  if (model == job_.models.end()) return;  // It can no longer be kept.
  FlScore& score = model->score;
  score.clients += clients;
  for (std::size_t i = 0; i < coverage.bytes.size(); ++i) {
    score.coverage.bytes[i] ^= coverage.bytes[i];
  }
  score.weight += weight_of_samples(samples);
  score.weighted_sum += weight_of_samples(samples) * value;
  choose_model(*model);
}

/// Looks at all retained models, because a late evaluation can make any of them comparable.
void FlJobEditor::choose_model(const FlModel& scored) {
  const FlModel* best = job_.choice ? job_.model(job_.choice->model.round) : &scored;
  if (best == nullptr) best = &job_.choice->model;
  for (const FlModel& model : job_.models) {
    if (beats(model.score, best->score, *job_.terms.keep_best)) best = &model;
  }
  if (job_.choice && job_.choice->model == *best) {
    // A score only gains clients, so this counts a round at most once.
    if (is_compared_with(scored, *best)) ++job_.choice->no_better;
    return;
  }
  FlChoice next{.model = *best};
  for (const FlModel& model : job_.models) {
    if (is_compared_with(model, *best)) ++next.no_better;
  }
  transaction_.refer(job_.owner, best->file.digest, best->file.size);
  if (job_.choice) transaction_.release(job_.owner, job_.choice->model.file.digest);
  job_.choice = next;
}

void FlJobEditor::complete_on_plateau() {
  complete("the metric " + json::quote(job_.terms.keep_best->metric) + " no longer improves");
}

}  // namespace vcp::server
