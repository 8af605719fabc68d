// SPDX-License-Identifier: Apache-2.0
#include "state/nodes/node_registry.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

namespace vcp::server {
namespace {

using model::Node;
using model::NodePtr;
using testing::IsEmpty;
using testing::UnorderedElementsAre;

NodePtr node(const std::string& id, const std::string& region = "eu") {
  Node node;
  node.registration.id.value = id;
  node.registration.region = region;
  return std::make_shared<const Node>(std::move(node));
}

class NodeRegistryTest : public testing::Test {
 protected:
  void put(const std::vector<NodePtr>& nodes, const std::vector<NodeId>& removed = {}) {
    std::vector<scheduler::Change<NodePtr>> changes;
    for (const NodePtr& each : nodes) changes.push_back({each, true});
    registry_.apply(changes, removed);
  }

  [[nodiscard]] std::vector<std::string> names() const {
    std::vector<std::string> names;
    for (const NodePtr& each : registry_.all()) names.push_back(each->id().value);
    return names;
  }

  NodeRegistry registry_{[](const CopyOut&) {}};
};

TEST_F(NodeRegistryTest, FindsWhatWasAdded) {
  const NodePtr a = node("a");
  put({a, node("b")});
  EXPECT_EQ(registry_.find({"a"}), a);
  EXPECT_EQ(registry_.find({"c"}), nullptr);
  EXPECT_THAT(names(), UnorderedElementsAre("a", "b"));
}

TEST_F(NodeRegistryTest, KeepsTheNewestRecordOfANode) {
  put({node("a", "eu"), node("b")});
  put({node("a", "us")});
  EXPECT_EQ(registry_.find({"a"})->registration.region, "us");
  EXPECT_THAT(names(), UnorderedElementsAre("a", "b"));
}

TEST_F(NodeRegistryTest, FindsEveryOtherNodeAfterOneIsRemoved) {
  for (const std::string gone : {"a", "b", "c"}) {
    put({node("a"), node("b"), node("c")});
    put({}, {{gone}});
    for (const std::string each : {"a", "b", "c"}) {
      const NodePtr found = registry_.find({each});
      EXPECT_EQ(found != nullptr, each != gone) << each << " without " << gone;
      EXPECT_TRUE(!found || found->id().value == each);
    }
  }
}

TEST_F(NodeRegistryTest, KeepsANodeThatWasRemovedAndRegisteredInOneBatch) {
  put({node("a", "eu"), node("b")});
  put({node("a", "us")}, {{"a"}});
  ASSERT_NE(registry_.find({"a"}), nullptr);
  EXPECT_EQ(registry_.find({"a"})->registration.region, "us");
  EXPECT_THAT(names(), UnorderedElementsAre("a", "b"));
}

TEST_F(NodeRegistryTest, TakesTheRemovalOfANodeThatItNeverHad) {
  put({node("a")});
  put({}, {{"never"}, {"a"}, {"a"}});
  EXPECT_THAT(names(), IsEmpty());
}

TEST_F(NodeRegistryTest, TellsWhatACopyTook) {
  std::size_t copied = 0;
  NodeRegistry observed([&copied](const CopyOut& copy) { copied += copy.records; });
  const std::vector<scheduler::Change<NodePtr>> changes = {{node("a"), true}, {node("b"), true}};
  observed.apply(changes, {});
  EXPECT_EQ(observed.all().size(), copied);
}

}  // namespace
}  // namespace vcp::server
