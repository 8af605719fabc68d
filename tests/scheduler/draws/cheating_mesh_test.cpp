// SPDX-License-Identifier: Apache-2.0
// Short runs of what `sim_cheats` measures.
#include "cheating_mesh.hpp"

#include <gtest/gtest.h>

namespace vcp::scheduler::cheating_mesh {
namespace {

TEST(CheatingMesh, NoStrategyWinsMuchMoreThanFairDrawsAllow) {
  for (const Cheats& cheats : kStrategies) {
    // A share that feeds on itself does so only with some luck.
    const std::uint64_t seeds =
        cheats.declared_threads > 1 && cheats.alone == Alone::computes ? 10 : 1;
    std::uint64_t wrong = 0;
    for (std::uint64_t seed = 0; seed < seeds; ++seed) {
      const Figures figures = Simulation({.cheats = cheats, .tasks = 1'000}, seed).run();
      EXPECT_EQ(figures.completed, 1'000U) << cheats.name;
      EXPECT_LE(figures.accepted_runs_of_colluders, 0.15 * figures.accepted_runs) << cheats.name;
      wrong += figures.wrong;
    }
    EXPECT_LE(wrong, 15 * seeds) << cheats.name;
  }
}

TEST(CheatingMesh, AThirdOfTheNodesCannotTakeOver) {
  for (const Alone alone : {Alone::lies, Alone::computes, Alone::stalls}) {
    const Cheats cheats{.name = "", .alone = alone, .declared_threads = 64};
    const Scenario scenario{.honest = std::vector<Machine>(20), .cheats = cheats};
    EXPECT_LE(Simulation(scenario, 1).run().wrong, scenario.tasks / 9) << static_cast<int>(alone);
  }
}

TEST(CheatingMesh, DividingTheTasksIntoClassesGainsCheatsNothing) {
  const Cheats greedy{.name = "", .alone = Alone::lies, .declared_threads = 64};
  for (const Mix& mix : kMixes) {
    const Scenario common{.cheats = greedy, .tasks = 500, .mix = mix};
    Scenario rare = common;
    rare.unsuitable_nodes = 100;
    rare.tasks_of_colluders = 200;
    EXPECT_LE(Simulation(common, 1).run().wrong, 5U) << mix.name;
    EXPECT_LE(Simulation(rare, 1).run().wrong, 5U) << mix.name;
  }
}

TEST(CheatingMesh, DividingTheTasksIntoClassesCostsAnHonestMeshNothing) {
  for (const std::uint32_t unsuitable : {0U, 50U}) {
    Scenario scenario{
        .honest = mixed_machines(), .colluders = 0, .tasks = 1'500, .unsuitable_nodes = unsuitable};
    const double uniform = Simulation(scenario, 1).run().seconds;
    scenario.mix = {.sizes = 100};
    EXPECT_LE(Simulation(scenario, 1).run().seconds, 1.1 * uniform) << unsuitable;
  }
}

TEST(CheatingMesh, BeingAlwaysIdleInAQuietMeshRaisesNoShare) {
  const Cheats eager{.name = "", .declared_threads = 64, .honest_first = UINT32_MAX};
  const Figures figures = Simulation({.cheats = eager, .tasks = 3'000, .load = 0.3}, 1).run();
  EXPECT_LE(figures.accepted_runs_of_colluders, 0.12 * figures.accepted_runs);
}

TEST(CheatingMesh, ANewMeshOfEqualNodesIsPrompt) {
  const Scenario scenario{
      .honest = std::vector<Machine>(20), .colluders = 0, .tasks = 600, .length = Duration(100)};
  const Figures figures = Simulation(scenario, 1).run();
  EXPECT_LE(figures.seconds, 1.3 * figures.ideal_seconds);
}

TEST(CheatingMesh, AMixedMeshIsUsedInFullOnceItIsWarm) {
  const Scenario scenario{.honest = mixed_machines(), .colluders = 0, .tasks = 16'000};
  const Figures figures = Simulation(scenario, 1).run();
  EXPECT_GE(figures.warm_throughput, 0.9);
  EXPECT_LE(figures.audits, 0.06 * scenario.tasks);
}

TEST(CheatingMesh, WorkThatFewNodesCanDoRaisesTheirSharesOnlyOfThatWork) {
  const Scenario scenario{
      .honest = mixed_machines(), .colluders = 0, .tasks = 16'000, .unsuitable_nodes = 50};
  const Figures figures = Simulation(scenario, 1).run();
  EXPECT_GE(figures.warm_throughput, 0.9);
  EXPECT_EQ(figures.largest_share, 4);
}

}  // namespace
}  // namespace vcp::scheduler::cheating_mesh
