// SPDX-License-Identifier: Apache-2.0
#include "quorum.hpp"

#include <algorithm>
#include <set>
#include <vector>

#include "comparison.hpp"

namespace vcp::mesh {
namespace {

constexpr double kLeastSpotCheck = 0.05;

std::uint32_t live_runs(const Task& task, std::uint32_t rank) {
  return static_cast<std::uint32_t>(std::ranges::count(task.leases, rank, &Lease::rank));
}

bool counts(const Answer& answer, std::uint32_t rank) {
  return answer.lease.rank == rank && answer.stands();
}

Tally first_answer(const Task& task, std::uint32_t rank) {
  Tally result;
  for (const Answer& answer : task.answers) {
    if (counts(answer, rank)) result.winner = &answer;
  }
  result.wanted = result.winner || live_runs(task, rank) > 0 ? 0 : 1;
  return result;
}

/// The most common result of a rank, and how many nodes returned it.
struct Favourite {
  const Answer* answer = nullptr;
  std::uint32_t votes = 0;
};

Favourite favourite(const Task& task, std::uint32_t rank) {
  Favourite best;
  for (const Answer& answer : task.answers) {
    if (!counts(answer, rank)) continue;
    const auto votes =
        static_cast<std::uint32_t>(std::ranges::count_if(task.answers, [&](const Answer& other) {
          return counts(other, rank) && same(answer, other);
        }));
    if (votes > best.votes) best = {&answer, votes};
  }
  return best;
}

/// Returns whether the only run so far in an adaptive quorum is by a trusted node. Engine-dependent
/// outcomes are never taken on trust, because faking them is not penalized.
bool lone_trusted_run(const Task& task, std::uint32_t rank, std::size_t answers,
                      std::uint32_t live) {
  const auto trusted = [rank](const Lease& lease) { return lease.rank == rank && lease.trusted; };
  if (answers + live != 1) return false;
  if (live == 1) return std::ranges::any_of(task.leases, trusted);
  return std::ranges::any_of(task.answers, [&](const Answer& answer) {
    return trusted(answer.lease) && !depends_on_engine(answer.outcome);
  });
}

/// Tallies a training round. Every result counts, whatever it contains; failed runs have no result.
Tally cohort(const Task& task) {
  const std::size_t answers = task.answers.size();
  const std::size_t clients = task.spec->training->clients;
  Tally result;
  if (answers >= clients) result.winner = &task.answers.back();
  const std::size_t expected = answers + task.leases.size();
  result.wanted = static_cast<std::uint32_t>(clients - std::min(clients, expected));
  return result;
}

Tally quorum(const Task& task, std::uint32_t rank) {
  const Verification& asked = task.verification();
  const auto answers = static_cast<std::uint32_t>(
      std::ranges::count_if(task.answers, [&](const Answer& each) { return counts(each, rank); }));
  const std::uint32_t live = live_runs(task, rank);
  const Favourite best = favourite(task, rank);
  Tally result;
  const bool accepted = best.answer && best.answer->judgement == Judgement::accepted;
  result.contested = asked.referee && !accepted && best.votes < answers;
  if (accepted || result.contested || best.votes >= asked.agree) {
    result.winner = best.answer;
    return result;
  }
  if (lone_trusted_run(task, rank, answers, live)) {
    result.winner = best.answer;
    return result;
  }
  if (answers + live == 0 && asked.adaptive && task.spec->requirements.min_nodes == 1) {
    result.wanted = 1;  // Whether more runs are needed depends on the node that is chosen.
    return result;
  }
  const std::uint32_t expected = best.votes + live;
  if (expected >= asked.agree) return result;
  const std::uint32_t room =
      asked.max_replicas > answers + live ? asked.max_replicas - answers - live : 0;
  result.hopeless = expected + room < asked.agree;
  result.wanted = result.hopeless ? 0 : asked.agree - expected;
  return result;
}

}  // namespace

Tally tally(const Task& task, std::uint32_t rank) {
  if (task.spec->training) return cohort(task);
  // Once the coordinator has run the rank itself, a single matching result is enough.
  const bool votes = task.verification().mode == VerificationMode::quorum && !task.own_run(rank);
  return votes ? quorum(task, rank) : first_answer(task, rank);
}

std::optional<std::uint32_t> wanting_rank(const Task& task) {
  for (std::uint32_t rank = 0; rank < task.spec->requirements.min_nodes; ++rank) {
    if (tally(task, rank).wanted > 0) return rank;
  }
  return std::nullopt;
}

std::vector<std::uint32_t> contested_ranks(const Task& task) {
  std::vector<const Answer*> first(task.spec->requirements.min_nodes);
  std::set<std::uint32_t> ranks;
  for (const Answer& answer : task.answers) {
    if (!answer.stands()) continue;
    const Answer*& model = first[answer.lease.rank];
    if (model == nullptr) model = &answer;
    if (!same(answer, *model)) ranks.insert(answer.lease.rank);
  }
  return {ranks.begin(), ranks.end()};
}

bool all_ranks_answered(const Task& task) {
  const Verification& asked = task.verification();
  const bool voted = asked.mode == VerificationMode::quorum && !asked.referee;
  std::vector<std::uint32_t> missing(task.spec->requirements.min_nodes,
                                     asked.referee ? asked.agree : 1);
  for (const OwnRun& run : *task.own_runs) missing[run.rank] = 1;
  if (asked.referee) {
    for (const std::uint32_t rank : contested_ranks(task)) missing[rank] = 0;
  }
  for (const Answer& answer : task.answers) {
    const bool believed = voted ? answer.judgement == Judgement::accepted : answer.stands();
    if (believed && missing[answer.lease.rank] > 0) --missing[answer.lease.rank];
  }
  return std::ranges::max(missing) == 0;
}

std::uint32_t width(const TaskSpec& spec) {
  const std::uint32_t ranks = spec.requirements.min_nodes;
  const bool compared = ranks > 1 && spec.verification.mode == VerificationMode::quorum;
  return compared ? ranks * spec.verification.agree : ranks;
}

bool is_past_retries(const Task& task) {
  return task.failures.size() > task.spec->max_retries &&
         task.spec->verification.mode != VerificationMode::none;
}

bool is_inconclusive(const Task& task) {
  return std::ranges::any_of(task.answers, [&task](const Answer& answer) {
    const auto differs = [&](const Answer& other) {
      return counts(other, answer.lease.rank) &&
             engines_may_differ(answer, other, task.spec->limits.gas);
    };
    return answer.judgement == Judgement::inconclusive ||
           (answer.judgement == Judgement::open && depends_on_engine(answer.outcome) &&
            std::ranges::any_of(task.answers, differs));
  });
}

double spot_check_probability(std::uint32_t valid_in_a_row, std::uint32_t trusted_after) {
  if (valid_in_a_row < trusted_after) return 1;
  return std::max(static_cast<double>(trusted_after) / valid_in_a_row, kLeastSpotCheck);
}

}  // namespace vcp::mesh
