// SPDX-License-Identifier: Apache-2.0
#include "trust.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <numeric>

#include "quorum.hpp"
#include "vcp/base/check.hpp"

namespace vcp::scheduler {
namespace {

constexpr std::uint32_t kMaxAgree = 5;
constexpr double kMinRecheck = 0.05;

/// Returns how many replicas a planned quorum may use before it gives up on reaching agreement.
std::uint32_t replicas(std::uint32_t agree) { return 2 * agree + 1; }

/// Returns a quorum's odds, given `wrong` and `right` results so far and `left` remaining replicas.
/// Models the runs as sequential, which needs as many runs as starting the required ones together.
QuorumOdds odds_from(std::uint32_t agree, std::uint32_t left, std::uint32_t wrong,
                     std::uint32_t right, double rate) {
  if (wrong == agree) return {.wrong = 1};
  if (right == agree) return {};
  if (std::max(wrong, right) + left < agree) return {.undecided = 1};
  const QuorumOdds if_wrong = odds_from(agree, left - 1, wrong + 1, right, rate);
  const QuorumOdds if_right = odds_from(agree, left - 1, wrong, right + 1, rate);
  const auto mean = [rate](double a, double b) { return rate * a + (1 - rate) * b; };
  return {.wrong = mean(if_wrong.wrong, if_right.wrong),
          .undecided = mean(if_wrong.undecided, if_right.undecided),
          .runs = 1 + mean(if_wrong.runs, if_right.runs)};
}

/// Returns how much more likely a coalition is to complete a task's later team than its first.
/// Colluders stay in their seats, whereas honest nodes come and go.
double gathering(const PlanTerms& terms, std::uint32_t agree) {
  return std::pow(terms.team, agree - 1);
}

/// Returns a quorum's odds including a coalition of nodes that cheat only when they have the
/// majority, and therefore keep clean track records.
QuorumOdds odds_with_coalition(const Verification& quorum, double first, double other,
                               const PlanTerms& terms) {
  QuorumOdds odds = quorum_odds(quorum.agree, quorum.max_replicas, first, other);
  odds.wrong +=
      quorum_odds(quorum.agree, quorum.max_replicas, terms.coalition, terms.coalition).wrong *
      gathering(terms, quorum.agree);
  return odds;
}

Plan quorum_plan(std::uint32_t agree, double first, const NodePool& others,
                 const PlanTerms& terms) {
  const auto nodes = static_cast<std::uint32_t>(std::min<std::size_t>(others.nodes + 1, 1000));
  const Verification quorum{.mode = VerificationMode::quorum,
                            .agree = agree,
                            .max_replicas = std::min(replicas(agree), nodes),
                            .adaptive = false};
  const QuorumOdds odds = odds_with_coalition(quorum, first, others.error_rate, terms);
  return {.verification = quorum, .wrong = odds.wrong / (1 - odds.undecided), .cost = odds.runs};
}

/// Returns a plan that uses the `full` quorum only for spot checks, with probability `checked`.
Plan adaptive_plan(const Plan& full, double first, double checked) {
  Plan plan{.verification = full.verification,
            .wrong = (1 - checked) * first + checked * full.wrong,
            .cost = (1 - checked) + checked * full.cost};
  plan.verification.adaptive = true;
  return plan;
}

/// Returns a plan that adds a referee to a quorum. Its result is wrong only if all replicas are
/// wrong, and each disagreement costs one run on the coordinator.
Plan refereed_plan(const Plan& voting, double first, double other, const PlanTerms& terms) {
  const double agree = voting.verification.agree;
  const double all_wrong = first * std::pow(other, agree - 1);
  const double all_right = (1 - first) * std::pow(1 - other, agree - 1);
  Plan plan{.verification = voting.verification,
            .wrong = all_wrong + (std::pow(terms.coalition, agree) *
                                  gathering(terms, voting.verification.agree)),
            .cost = agree + (1 - all_right - all_wrong) * terms.recheck_cost.value_or(0)};
  plan.verification.referee = true;
  return plan;
}

/// Returns the plan with the lowest recheck probability c that meets `max_wrong`. A result that is
/// found to be wrong is replaced by another node's result. With error rate e, the fraction of
/// accepted results that are wrong is therefore (1 - c) e / (1 - c e).
Plan recheck_plan(double error, double recheck_cost, double sampling_cost, double max_wrong) {
  const double needed = (error - max_wrong) / (error * (1 - max_wrong));
  const double checked = std::clamp(needed, kMinRecheck, 1.0);
  const double answered = 1 - checked * error;
  return {
      .verification = {.mode = VerificationMode::recheck, .probability = checked},
      .wrong = std::min((1 - checked) * error / answered, max_wrong),  // Absorbs rounding errors.
      .cost = (1 + checked * recheck_cost + (checked <= 0.5 ? sampling_cost : 0)) / answered};
}

}  // namespace

TrackRecord track_record(const Node& node) {
  return {.confirmed = node.valid_in_a_row, .wrong = node.contradicted()};
}

double error_rate(const TrackRecord& record) {
  const double alpha = kPriorWrong + static_cast<double>(record.wrong);
  const double beta = kPriorRight + record.confirmed;
  return alpha / (alpha + beta);
}

NodePool NodePool::of(std::span<const TrackRecord> records) {
  const double sum =
      std::transform_reduce(records.begin(), records.end(), 0.0, std::plus<>(),
                            [](const TrackRecord& r) { return scheduler::error_rate(r); });
  return {.nodes = records.size(),
          .error_rate = records.empty() ? 0 : sum / static_cast<double>(records.size())};
}

QuorumOdds quorum_odds(std::uint32_t agree, std::uint32_t max_replicas, double first,
                       double other) {
  VCP_CHECK(agree >= 1 && agree <= max_replicas);
  const QuorumOdds if_wrong = odds_from(agree, max_replicas - 1, 1, 0, other);
  const QuorumOdds if_right = odds_from(agree, max_replicas - 1, 0, 1, other);
  return {.wrong = first * if_wrong.wrong + (1 - first) * if_right.wrong,
          .undecided = first * if_wrong.undecided + (1 - first) * if_right.undecided,
          .runs = 1 + first * if_wrong.runs + (1 - first) * if_right.runs};
}

std::optional<Plan> choose_plan(const TrackRecord& first, const NodePool& others,
                                const PlanTerms& terms, double max_wrong) {
  const double error = error_rate(first);
  std::optional<Plan> best;
  const auto consider = [&](const Plan& plan) {
    if (plan.wrong <= max_wrong && (!best || plan.cost < best->cost)) best = plan;
  };
  if (terms.recheck_cost) {
    consider(recheck_plan(error, *terms.recheck_cost, terms.sampling_cost, max_wrong));
  }
  for (std::uint32_t agree = 2; agree <= kMaxAgree && agree <= others.nodes + 1; ++agree) {
    const Plan full = quorum_plan(agree, error, others, terms);
    if (terms.recheck_cost) consider(refereed_plan(full, error, others.error_rate, terms));
    consider(full);
    if (first.confirmed >= terms.trusted_after) {
      const double checked = spot_check_probability(first.confirmed, terms.trusted_after);
      consider(adaptive_plan(full, error, checked));
    }
  }
  return best;
}

}  // namespace vcp::scheduler
