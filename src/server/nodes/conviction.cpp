// SPDX-License-Identifier: Apache-2.0
#include "conviction.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "departures.hpp"
#include "engine/transaction.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using model::Lease;
using model::Node;

namespace {

constexpr Duration kInstant{1};

bool has_held(const Node& node, const Lease& lease, Time until) {
  // The holder is exact even if the clock has been set back.
  if (lease.holder) return node.registered_at == lease.holder->registered_at;
  return node.registered_at <= lease.granted_at && lease.granted_at <= until;
}

bool was_caught_since(const Node& node, const Lease& lease) {
  return node.contradicted() > 0 && lease.granted_at <= node.caught_at;
}

/// Stands in for a node that left no record. It gets all the time around the lease in which no
/// known node had the name.
Node unknown_holder(const Lease& lease, const std::map<Time, Node>& former, Time until) {
  Node node;
  node.last_seen = until;
  node.registration.id = lease.node;
  const auto later = former.upper_bound(lease.granted_at);
  if (later != former.begin()) node.registered_at = std::prev(later)->second.last_seen + kInstant;
  if (later != former.end()) node.last_seen = later->first - kInstant;
  if (const auto& holder = lease.holder) {
    node.registered_at = holder->registered_at;
    node.registration.owner = holder->owner;
    node.registration.joined_with = holder->joined_with;
    node.registration.ephemeral = true;
  }
  return node;
}

}  // namespace

Result<> convict_holder(Transaction& transaction, const Lease& lease,
                        const scheduler::Offence& offence) {
  scheduler::Scheduler& scheduler = transaction.scheduler;
  const model::NodePtr present = scheduler.find_node(lease.node);
  VCP_TRY_ASSIGN(const auto former, former_nodes(transaction.views.store, lease.node));
  const auto held_it = [&](const auto& each) {
    return has_held(each.second, lease, each.second.last_seen);
  };
  const auto known = std::ranges::find_if(former, held_it);
  if (known == former.end() && present && has_held(*present, lease, Time::max())) {
    if (!was_caught_since(*present, lease)) scheduler.convict(transaction.now, offence);
    return {};
  }
  const Time until = present ? present->registered_at - kInstant : transaction.now;
  Node last = known != former.end() ? known->second : unknown_holder(lease, former, until);
  if (!was_caught_since(last, lease)) {
    scheduler.convict_departed(transaction.now, std::move(last), offence);
  }
  return {};
}

Result<DistrustedNode> DistrustNode::run(Transaction& transaction) const {
  const scheduler::Offence offence{.node = node, .task = {}};
  const model::NodePtr present = transaction.scheduler.find_node(node);
  VCP_TRY_ASSIGN(auto former, former_nodes(transaction.views.store, node));
  if (present) former.erase(present->registered_at);
  if (!present && former.empty()) {
    return fail(Code::not_found,
                "no node has the name " + node.value +
                    ", and none that had it is on record; if it was removed before release "
                    "0.7.0, check its results with `vcp sets check ID --node " +
                    node.value + "`");
  }
  DistrustedNode outcome{.node = node,
                         .registered_at = present ? present->registered_at : former.rbegin()->first,
                         .has_left = !present,
                         .was_caught = true};
  if (present && !(present->contradicted() > 0 && present->is_on_probation())) {
    // Otherwise all that it has answered is suspect, even since it was caught.
    transaction.scheduler.convict(transaction.now, offence);
    outcome.was_caught = false;
  }
  for (const auto& [registered_at, last] : former) {
    if (last.contradicted() > 0 && last.caught_at >= last.last_seen) continue;
    if (with_earlier || registered_at == outcome.registered_at) {
      transaction.scheduler.convict_departed(transaction.now, last, offence);
      outcome.was_caught = false;
    } else {
      ++outcome.earlier_nodes;
    }
  }
  return outcome;
}

}  // namespace vcp::server
