// SPDX-License-Identifier: Apache-2.0
#include "slow_mesh.hpp"

#include <gtest/gtest.h>

namespace vcp::scheduler::slow_mesh {
namespace {

TEST(SlowMesh, CopiesBringASetCloseToItsIdealTimeForLittleWork) {
  const Scenario scenario{.tasks = 1'000};
  const Figures without = Simulation(scenario, 1).run(/*copies=*/false);
  const Figures with = Simulation(scenario, 1).run(/*copies=*/true);
  EXPECT_EQ(with.completed, scenario.tasks);
  EXPECT_GT(without.seconds, 1.5 * without.ideal_seconds);
  EXPECT_LE(with.seconds, 1.3 * with.ideal_seconds);
  EXPECT_LE(with.work, 1.15 * without.work);
}

TEST(SlowMesh, CopiesAddNoWrongResultOfNodesThatLieInstantly) {
  const Verification quorum{.mode = VerificationMode::quorum, .adaptive = false};
  for (const Verification& verification : {Verification(), quorum}) {
    const Scenario scenario{.tasks = 200, .verification = verification, .lies = 1};
    const Figures without = Simulation(scenario, 1).run(/*copies=*/false);
    const Figures with = Simulation(scenario, 1).run(/*copies=*/true);
    EXPECT_EQ(with.completed, scenario.tasks);
    EXPECT_GT(with.copies_won, 0U);
    EXPECT_EQ(with.wrong_by_copies, 0U);
    // From the first copy on, a quorum's further nodes are drawn with other random numbers.
    const std::uint64_t chance = verification.mode == VerificationMode::quorum ? 2 : 0;
    EXPECT_LE(with.wrong, without.wrong + chance);
  }
}

}  // namespace
}  // namespace vcp::scheduler::slow_mesh
