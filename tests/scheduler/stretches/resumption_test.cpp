// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "long_mesh.hpp"

namespace vcp::scheduler {
namespace {

TEST(Resumption, TheSameNodesGoOnHoweverOftenTheTaskIsResumed) {
  LongMesh mesh(60);
  for (const char* name : {"a", "b", "c", "d", "e", "f"}) mesh.join(name);
  mesh.begin(LongMesh::spec_of(kLongRefereed));
  const TaskId first = mesh.current()->id;
  for (std::uint64_t stretches = 1; stretches <= 5; ++stretches) {
    mesh.play_until([&] { return mesh.verified().stretches == stretches; });
    if (stretches % 2 == 0) mesh.offers();  // The seats have turned into leases.
    mesh.cancel_and_resume();
    EXPECT_EQ(mesh.verified().stretches, stretches);
    EXPECT_EQ(leased_stretch(*mesh.current()).first_task, first);
  }
  mesh.expect_true_result();
  EXPECT_EQ(mesh.leases_of.size(), 2U);
}

TEST(Resumption, AConvictedNodeStaysOut) {
  LongMesh mesh(40);
  mesh.join("honest");
  mesh.join("liar", {.lies_from = 1});
  mesh.begin(LongMesh::spec_of(kLongRefereed));
  mesh.play_until([&] { return !mesh.caught().empty(); });
  mesh.cancel_and_resume();
  mesh.expect_true_result();
  EXPECT_EQ(mesh.leases_of["liar"], 1);
  EXPECT_EQ(mesh.verified().checks.disputes, 1U);
}

TEST(Resumption, SpentRiskStaysSpent) {
  LongMesh mesh(40);
  for (const char* name : {"a", "b", "c"}) mesh.join(name);
  mesh.begin(LongMesh::spec_of({.mode = VerificationMode::automatic, .max_wrong = 0.2}));
  mesh.play_until([&] { return mesh.verified().stretches > 0; });
  const Stretches before = *mesh.current()->stretches;
  ASSERT_GT(before.wrong, 0);
  mesh.cancel_and_resume();
  EXPECT_EQ(mesh.current()->stretches->wrong, before.wrong);
  EXPECT_EQ(mesh.current()->stretches->planned_teams, before.planned_teams);
  EXPECT_EQ(mesh.current()->stretches->rollback_point.has_value(),
            before.rollback_point.has_value());
  mesh.expect_true_result();
}

}  // namespace
}  // namespace vcp::scheduler
