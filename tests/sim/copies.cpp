// SPDX-License-Identifier: Apache-2.0
// Prints what copies gain and cost on a mesh with slow nodes, and what they do for liars, as two
// Markdown tables. docs/internals/performance.md has the figures.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdint>
#include <cstdio>

#include "scheduler/copies/slow_mesh.hpp"

namespace {

using vcp::model::Verification;
using vcp::model::VerificationMode;
using vcp::scheduler::slow_mesh::Figures;
using vcp::scheduler::slow_mesh::Scenario;
using vcp::scheduler::slow_mesh::Simulation;

struct Check {
  const char* name;
  Verification verification;
};

const Check kNone{"none", {}};
const Check kQuorum{"quorum of 2", {.mode = VerificationMode::quorum, .adaptive = false}};
const Check kRefereed{"refereed",
                      {.mode = VerificationMode::quorum, .adaptive = false, .referee = true}};

/// The sums of the figures over all seeds.
struct Totals : Figures {
  double worst_ratio = 0;  ///< Of the time to the ideal time.
};

Totals run(const Scenario& scenario, bool copies, std::uint64_t seeds) {
  Totals totals;
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    const Figures each = Simulation(scenario, seed).run(copies);
    totals.seconds += each.seconds;
    totals.ideal_seconds += each.ideal_seconds;
    totals.work += each.work;
    totals.completed += each.completed;
    totals.wrong += each.wrong;
    totals.wrong_by_copies += each.wrong_by_copies;
    totals.copies_started += each.copies_started;
    totals.copies_won += each.copies_won;
    totals.worst_ratio = std::max(totals.worst_ratio, each.seconds / each.ideal_seconds);
  }
  return totals;
}

double ratio(std::uint64_t part, std::uint64_t whole) {
  return static_cast<double>(part) / static_cast<double>(whole);
}

void print_times(const Check& check, std::uint32_t tasks, std::uint64_t seeds) {
  const Scenario scenario{.tasks = tasks, .verification = check.verification};
  const Totals without = run(scenario, false, seeds);
  const Totals with = run(scenario, true, seeds);
  std::printf("| %s | %u | %.2f | %.2f | %.2f | %.1f %% | %.1f | %.1f |\n", check.name, tasks,
              without.seconds / without.ideal_seconds, with.seconds / with.ideal_seconds,
              with.worst_ratio, 100 * (with.work / without.work - 1),
              ratio(with.copies_started, seeds), ratio(with.copies_won, seeds));
}

void print_lies(const Check& check, bool liars_wait, std::uint64_t seeds) {
  const Scenario scenario{.verification = check.verification, .lies = 1, .liars_wait = liars_wait};
  const Totals without = run(scenario, false, seeds);
  const Totals with = run(scenario, true, seeds);
  std::printf("| %s | %s | %.2f %% | %.2f %% | %llu of %llu |\n", check.name,
              liars_wait ? "after the usual time" : "instantly",
              100 * ratio(without.wrong, without.completed),
              100 * ratio(with.wrong, with.completed),
              static_cast<unsigned long long>(with.wrong_by_copies),
              static_cast<unsigned long long>(with.copies_won));
}

}  // namespace

int main(int argc, char** argv) {
  CLI::App app("Runs sets on 100 nodes, 10 of them ten times slower, with and without copies.");
  std::uint64_t seeds = 5;
  app.add_option("--seeds", seeds, "runs for each figure")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  CLI11_PARSE(app, argc, argv);

  std::puts(
      "| verification | tasks | time / ideal without copies | with copies | worst seed "
      "| more work | copies started | won |\n|---|---|---|---|---|---|---|---|");
  for (const std::uint32_t tasks : {100U, 500U, 1'000U, 2'000U}) print_times(kNone, tasks, seeds);
  print_times(kQuorum, 500, seeds);

  std::puts(
      "\n| verification | 10 nodes lie | wrong without copies | with copies "
      "| wrong where copies won |\n|---|---|---|---|---|");
  for (const bool liars_wait : {false, true}) {
    for (const Check* check : {&kNone, &kQuorum, &kRefereed}) print_lies(*check, liars_wait, seeds);
  }
  return 0;
}
