// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/command.hpp"
#include "vcp/base/description.hpp"
#include "vcp/scheduler/changes.hpp"

/// Catches nodes for tasks that have ended, whether or not the nodes are still there.
namespace vcp::server {

/// Charges the node that held the lease, unless it has been caught since.
[[nodiscard]] Result<> convict_holder(Transaction& transaction, const model::Lease& lease,
                                      const scheduler::Offence& offence);

struct DistrustedNode {
  NodeId node = {};
  Time registered_at = {};
  bool has_left = false;
  bool was_caught = false;
  std::uint32_t earlier_nodes = 0;
};

template <class Visitor>
void describe(Visitor& visit, const DistrustedNode& r) {
  visit(r.node, {.name = "node_id", .schema = "NodeId"});
  visit(r.registered_at, {.name = "registered_at"});
  visit(r.has_left, {.name = "has_left"});
  visit(r.was_caught, {.name = "was_caught",
                       .help = "Whether nothing changed, because it had been caught already."});
  visit(r.earlier_nodes,
        {.name = "earlier_nodes",
         .help = "How many earlier nodes of this name have results that are still trusted."});
}

/// Treats the node that has a name, or else the last one that had it, as caught.
struct DistrustNode {
  NodeId node;
  bool with_earlier = false;  ///< It also applies to all others that had the name.

  [[nodiscard]] Result<DistrustedNode> run(Transaction& transaction) const;
};

}  // namespace vcp::server
