// SPDX-License-Identifier: Apache-2.0
#include "tasks/routes/explanation.hpp"

#include <gtest/gtest.h>

namespace vcp::rest {
namespace {

using scheduler::WaitReason;
using scheduler::WaitStatus;

model::NodePtr node(std::string name, std::string paused = {}, std::uint32_t leases = 0) {
  model::Node node;
  node.registration.id.value = std::move(name);
  node.registration.capabilities.memory_gb = 8;
  node.registration.slots = 1;
  node.telemetry = {.paused = std::move(paused)};
  node.leases = leases;
  return std::make_shared<const model::Node>(std::move(node));
}

model::Task task(model::Constraints wanted = {}) {
  model::TaskSpec spec;
  spec.requirements.constraints = std::move(wanted);
  model::Task task;
  task.spec = std::make_shared<const model::TaskSpec>(std::move(spec));
  return task;
}

TEST(Explanation, NamesTheWishThatNoNodeMeets) {
  EXPECT_EQ(explain(task({.labels = {{"gpu", "yes"}}}), {.waiting_for = WaitReason::eligible_nodes},
                    {node("a"), node("b")}),
            "no node can run it: 2 of 2 are without the label gpu=yes");
  EXPECT_EQ(explain(task(), {.waiting_for = WaitReason::eligible_nodes}, {}),
            "no node has joined yet");
}

TEST(Explanation, SaysUntilWhenNodesSleep) {
  EXPECT_EQ(explain(task(), {.waiting_for = WaitReason::free_slots},
                    {node("a", "its owner lets it work from 22:00"), node("b", "", 1)}),
            "no node that can run it is free: a: its owner lets it work from 22:00, b: busy");
}

TEST(Explanation, TellsNodesThatPrepareFromThoseThatRun) {
  model::Task shared = task();
  shared.leases.resize(2);
  shared.leases[0].node = {"a"};
  shared.leases[0].epoch = Epoch{1};
  shared.leases[1].node = {"b"};
  shared.leases[1].epoch = Epoch{2};
  WaitStatus wait_status{.waiting_for = WaitReason::result, .preparing = {Epoch{2}}};
  EXPECT_EQ(explain(shared, wait_status, {}),
            "it runs on a; b is still downloading and compiling what it needs");
  wait_status.preparing = {Epoch{1}, Epoch{2}};
  EXPECT_EQ(explain(shared, wait_status, {}),
            "a, b are still downloading and compiling what it needs");
}

TEST(Explanation, SaysHowTheLastAttemptEnded) {
  model::Task tried = task();
  tried.failures = {{.node = {"a"}, .outcome = RunStatus::node_error, .detail = "disk full"}};
  EXPECT_EQ(explain(tried, {.waiting_for = WaitReason::turn, .position = 1}, {node("a")}),
            "1 task comes before it; the last attempt ended on a with node_error: disk full");
}

}  // namespace
}  // namespace vcp::rest
