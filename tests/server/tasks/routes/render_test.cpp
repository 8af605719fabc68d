// SPDX-License-Identifier: Apache-2.0
#include "tasks/routes/render.hpp"

#include <gtest/gtest.h>

namespace vcp::rest {
namespace {

model::Task refused_training(bool anonymous) {
  model::Training training;
  training.anonymous = anonymous;
  model::TaskSpec spec;
  spec.training = std::move(training);
  model::Attempt refusal;
  refusal.node.value = "garage";
  model::Task task;
  task.spec = std::make_shared<const model::TaskSpec>(std::move(spec));
  task.refusals = std::vector{refusal};
  return task;
}

TEST(VisibleTask, NamesTheNodesThatRefusedItUnlessItIsAnonymous) {
  EXPECT_TRUE(visible(refused_training(false)).refusals);
  EXPECT_FALSE(visible(refused_training(true)).refusals);
}

}  // namespace
}  // namespace vcp::rest
