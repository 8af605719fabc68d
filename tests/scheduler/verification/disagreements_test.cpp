// SPDX-License-Identifier: Apache-2.0
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "disputed_mesh.hpp"
#include "scheduler/mesh.hpp"

namespace vcp::scheduler {
namespace {

TaskSpec quorum_of_two(bool adaptive, std::uint32_t max_replicas = 5) {
  TaskSpec spec;
  spec.verification = {
      .mode = VerificationMode::quorum, .max_replicas = max_replicas, .adaptive = adaptive};
  return spec;
}

/// Two nodes that have both earned trust.
class Disagreement : public testing::Test {
 protected:
  Disagreement() {
    mesh_.add_node("sound", 64);
    mesh_.add_node("faulty", 64);
    for (int i = 0; i < 200; ++i) answer_both(mesh_.submit(quorum_of_two(false)), "x");
  }

  void answer(const std::string& node, const TaskPtr& task, const std::string& output,
              RunStatus outcome = RunStatus::ok) {
    const std::vector<Offer> offers = mesh_.lease(node);
    ASSERT_EQ(offers.size(), 1U);
    ASSERT_EQ(offers[0].task->id, task->id);
    ASSERT_TRUE(mesh_.report(offers[0], outcome, output).has_value());
  }

  void answer_both(const TaskPtr& task, const std::string& of_faulty) {
    answer("sound", task, "x");
    answer("faulty", task, of_faulty);
  }

  TaskPtr disagree(std::uint32_t max_replicas = 5) {
    const TaskPtr task = mesh_.submit(quorum_of_two(false, max_replicas));
    answer_both(task, "garbage");
    wait(3);
    return task;
  }

  /// Lets the node answer adaptive tasks, and returns the first that it was trusted with.
  TaskPtr answer_alone(const std::string& node, const std::string& output) {
    for (;;) {
      const TaskPtr task = mesh_.submit(quorum_of_two(true));
      const Offer offer = mesh_.lease(node).at(0);
      if (offer.lease.trusted) {
        EXPECT_TRUE(mesh_.report(offer, RunStatus::ok, output).has_value());
        return task;
      }
      EXPECT_TRUE(mesh_.scheduler().cancel(mesh_.now(), task->id).has_value());
    }
  }

  [[nodiscard]] TaskStatus status_of(const TaskPtr& task) const { return mesh_.task(task)->status; }

  void wait(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      for (const char* const node : {"sound", "faulty"}) ASSERT_TRUE(mesh_.beat(node).has_value());
      mesh_.pass(std::chrono::seconds(1));
    }
  }

  Mesh mesh_;
};

TEST_F(Disagreement, HoldsTheSingleAnswersOfBothNodesUntilTheCoordinatorHasSettledIt) {
  EXPECT_EQ(status_of(answer_alone("faulty", "x")), TaskStatus::completed);
  const TaskPtr disputed = disagree();
  EXPECT_TRUE(is_being_settled(*mesh_.task(disputed)));
  EXPECT_TRUE(mesh_.wait_status(disputed).answers_differ);
  const TaskPtr right = answer_alone("sound", "x");
  EXPECT_TRUE(mesh_.wait_status(right).is_answer_held);

  mesh_.run_again(disputed, RunStatus::ok, "x");
  EXPECT_EQ(mesh_.task(disputed)->result()->output_sha256, sha256("x"));
  EXPECT_EQ(status_of(right), TaskStatus::completed);
  EXPECT_EQ(mesh_.node("sound")->offences(), 0U);
  EXPECT_TRUE(mesh_.node("faulty")->is_on_probation());
}

TEST_F(Disagreement, NeverReleasesAnAnswerOfTheLoser) {
  const TaskPtr disputed = disagree();
  const TaskPtr wrong = answer_alone("faulty", "garbage");
  mesh_.run_again(disputed, RunStatus::ok, "x");
  EXPECT_EQ(status_of(wrong), TaskStatus::pending);
}

TEST_F(Disagreement, OutlastsARestart) {
  const TaskPtr disputed = disagree();
  mesh_.restart();
  EXPECT_TRUE(is_being_settled(*mesh_.task(disputed)));
  EXPECT_EQ(status_of(answer_alone("faulty", "garbage")), TaskStatus::pending);
}

TEST_F(Disagreement, EndsWithItsTask) {
  ASSERT_TRUE(mesh_.scheduler().cancel(mesh_.now(), disagree()->id).has_value());
  wait(6);
  EXPECT_EQ(status_of(answer_alone("sound", "x")), TaskStatus::completed);
}

TEST_F(Disagreement, IsLeftToAThirdNodeForAsLongAsThereIsOne) {
  mesh_.add_node("third");
  const TaskPtr disputed = disagree();
  EXPECT_EQ(status_of(disputed), TaskStatus::pending);
  ASSERT_TRUE(mesh_.scheduler().set_offline(mesh_.now(), NodeId{"third"}).has_value());
  wait(6);
  EXPECT_EQ(status_of(disputed), TaskStatus::verifying);
}

TEST_F(Disagreement, WaitsForAThirdNodeIfTheCoordinatorCannotRunTheTask) {
  const TaskPtr disputed = disagree();
  Verdict verdict;
  verdict.undecided = "it is too large";
  mesh_.scheduler().verified(mesh_.now(), disputed->id, verdict);
  wait(120);
  EXPECT_EQ(status_of(disputed), TaskStatus::pending);
  mesh_.add_node("third");
  answer("third", disputed, "x");
  EXPECT_EQ(status_of(disputed), TaskStatus::completed);
}

TEST_F(Disagreement, StillFailsATaskThatHasNoReplicasLeft) {
  EXPECT_EQ(mesh_.task(disagree(2))->reason, RunStatus::no_agreement);
}

TEST_F(Disagreement, StillFailsATaskWhoseAnswersHonestEnginesCanGive) {
  const TaskPtr task = mesh_.submit(quorum_of_two(false));
  answer("sound", task, "x");
  answer("faulty", task, "", RunStatus::stack_overflow);
  wait(61);
  EXPECT_EQ(mesh_.task(task)->reason, RunStatus::no_agreement);
}

TEST_F(Disagreement, WithACaughtNodeCostsTheOtherNoTrust) {
  mesh_.run_again(disagree(), RunStatus::ok, "x");
  EXPECT_EQ(status_of(disagree()), TaskStatus::verifying);
  EXPECT_EQ(status_of(answer_alone("sound", "x")), TaskStatus::completed);
}

TEST(DisputedMesh, OneLiarNeitherStallsItNorHarmsAnHonestNode) {
  constexpr std::uint32_t kTasks = 400;
  for (const std::size_t nodes : {2U, 3U}) {
    for (const auto& [name, liar] : disputed_mesh::kStrategies) {
      const disputed_mesh::Figures figures = disputed_mesh::Simulation(nodes, liar, 1).run(kTasks);
      EXPECT_EQ(figures.wrong_since_contradicted, 0U) << name;
      EXPECT_EQ(figures.offences_of_honest_nodes, 0U) << name;
      // The spot checks of a node that is left alone wait for a second one.
      EXPECT_GE(figures.completed, (nodes == 2 ? 0.85 : 1) * kTasks) << name;
    }
  }
}

}  // namespace
}  // namespace vcp::scheduler
