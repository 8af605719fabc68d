// SPDX-License-Identifier: Apache-2.0
#include "daemon/node_changes.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace vcp::daemon {
namespace {

using model::NodeStatus;
using server::Event;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class NodeChangesTest : public ::testing::Test {
 protected:
  void happens(const std::string& node, NodeStatus status) {
    events_.emplace_back(events_.size() + 1,
                         Event{.at = {}, .subject = Event::OfNode{NodeId{node}, status}});
  }

  NumberedEvents events_;
};

TEST_F(NodeChangesTest, NamesANode) {
  happens("garage", NodeStatus::offline);
  EXPECT_THAT(describe_nodes(events_), ElementsAre("node is offline: garage"));
}

TEST_F(NodeChangesTest, SaysNothingOfNothing) { EXPECT_THAT(describe_nodes(events_), IsEmpty()); }

TEST_F(NodeChangesTest, CountsMany) {
  for (int i = 10; i < 17; ++i) happens("n" + std::to_string(i), NodeStatus::online);
  EXPECT_THAT(describe_nodes(events_),
              ElementsAre("7 nodes are online: n10, n11, n12, n13, n14 and 2 more"));
}

TEST_F(NodeChangesTest, TellsWhereEachNodeEndedUp) {
  happens("a", NodeStatus::offline);
  happens("b", NodeStatus::draining);
  happens("a", NodeStatus::online);
  EXPECT_THAT(describe_nodes(events_), ElementsAre("node is online: a", "node is draining: b"));
}

}  // namespace
}  // namespace vcp::daemon
