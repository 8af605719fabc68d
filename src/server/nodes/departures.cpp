// SPDX-License-Identifier: Apache-2.0
#include "departures.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "records/read_table.hpp"
#include "state/recovery.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using store::Table;

namespace {

Result<std::vector<model::Node>> read_nodes_named(const store::Backend& backend,
                                                  std::string_view prefix, const NodeId& name) {
  const std::string stem = std::string(prefix) + name.value;
  std::vector<model::Node> nodes;
  VCP_TRY(read_table(backend, Table::meta, decode_node, nodes, stem + '\0', stem + '\1'));
  return nodes;
}

}  // namespace

void DepartureRecorder::on_commit(scheduler::Changes& changes, CommitCycle& cycle) {
  Transaction& transaction = cycle.transaction;
  for (const NodeId& id : changes.removed_nodes) {
    const model::NodePtr known = transaction.views.nodes.find(id);
    if (!known) continue;  // It came and went within this cycle.
    model::Node last = *known;
    last.last_seen = transaction.now;
    transaction.batch.put(Table::meta, departed_key(last), encode(last));
    sweep_.note_added();
  }
}

void DepartureRecorder::sweep(Transaction& transaction) {
  if (const Result<> erased = erase_outlived(transaction); !erased) {
    spdlog::warn("cannot delete records of removed nodes: {}", erased.error().message);
  }
}

Result<> DepartureRecorder::erase_outlived(Transaction& transaction) {
  const store::Backend& backend = transaction.views.store;
  VCP_TRY_ASSIGN(const auto entries, sweep_.read_next(backend));
  if (entries.empty()) return {};
  VCP_TRY_ASSIGN(const Time oldest, time_before_all_tasks(backend, transaction.now));
  for (const auto& [key, record] : entries) {
    VCP_TRY_ASSIGN(const model::Node node, decode_node(record));
    if (node.last_seen < oldest) transaction.batch.erase(Table::meta, key);
  }
  return {};
}

Result<std::map<Time, model::Node>> former_nodes(const store::Backend& backend,
                                                 const NodeId& name) {
  std::map<Time, model::Node> nodes;
  VCP_TRY_ASSIGN(auto offenders, read_nodes_named(backend, kOffenderKeys, name));
  for (model::Node& node : offenders) {
    node.last_seen = std::max(node.last_seen, node.caught_at);
    nodes.emplace(node.registered_at, std::move(node));
  }
  VCP_TRY_ASSIGN(const auto departed, read_nodes_named(backend, kDepartedKeys, name));
  for (const model::Node& node : departed) {
    // An offender's record has its latest offences, but not the time at which it left.
    nodes.try_emplace(node.registered_at, node).first->second.last_seen = node.last_seen;
  }
  return nodes;
}

}  // namespace vcp::server
