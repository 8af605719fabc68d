// SPDX-License-Identifier: Apache-2.0
// The records that serve later checks go once the work that they concern is gone.
#include <chrono>
#include <string>

#include "checks/check.hpp"
#include "nodes/departures.hpp"
#include "server/fixture.hpp"

namespace vcp::server {
namespace {

class CheckSweeps : public CoordinatorTest {
 protected:
  void come_and_go(const model::Registration& node) {
    const RegisterNode joining{.node = node, .kind = RegisterNode::Kind::local};
    ASSERT_TRUE(await(parts_->coordinator.send(joining)).has_value());
    ASSERT_TRUE(await(parts_->coordinator.send(RemoveNode{node.id})).has_value());
    clock_.pass(Duration(1));
  }

  std::size_t count_former(const std::string& name) {
    return former_nodes(backend_, {name}).value().size();
  }
};

TEST_F(CheckSweeps, KeepARemovedNodeOnlyIfAStoredTaskMayHaveRunOnIt) {
  come_and_go(registration("before"));
  clock_.pass(std::chrono::days(2));
  ASSERT_TRUE(await(submit()).has_value());
  come_and_go(registration("after"));
  pass(std::chrono::days(2));
  EXPECT_EQ(count_former("before"), 0U);
  EXPECT_EQ(count_former("after"), 1U);
}

TEST_F(CheckSweeps, KeepUpWithNodesThatComeAndGo) {
  model::Registration node = registration("job");
  node.region.assign(100'000, 'x');  // A few of these are more than a sweep usually reads.
  for (int i = 0; i < 30; ++i) come_and_go(node);
  EXPECT_EQ(count_former("job"), 30U);
  pass(std::chrono::days(2));
  EXPECT_EQ(count_former("job"), 0U);
}

TEST_F(CheckSweeps, DeleteOnlyTheChecksOfDeletedWork) {
  ASSERT_TRUE(await(add_node("node")).has_value());
  const model::WorkId kept{completed_task()->id.bytes};
  const model::WorkId deleted{};
  const auto store_checks = [&](Transaction& transaction) {
    for (const model::WorkId& id : {kept, deleted}) {
      const Check check{.stage = {.id = id}, .status = CheckStatus::finished};
      transaction.batch.put(store::Table::meta, check_key(id), encode(check));
    }
  };
  ASSERT_TRUE(await(run(store_checks)).has_value());
  ASSERT_TRUE(read_check(backend_, deleted).has_value());
  pass(std::chrono::hours(2));
  EXPECT_TRUE(read_check(backend_, kept).has_value());
  EXPECT_FALSE(read_check(backend_, deleted).has_value());
}

}  // namespace
}  // namespace vcp::server
