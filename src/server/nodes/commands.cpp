// SPDX-License-Identifier: Apache-2.0
#include "commands.hpp"

#include <algorithm>

#include "attempts/on_commit.hpp"
#include "engine/transaction.hpp"
#include "tokens/commands.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/replication.hpp"

namespace vcp::server {

using model::NodePtr;
using model::TaskPtr;

namespace {

/// The node limit of a join token that was created without `max_nodes`.
constexpr std::uint32_t kMaxJoined = 100'000;

/// Fails with `forbidden` if the join token has reached its node limit.
Result<> check_join_limit(const Transaction& transaction, const TokenId& id) {
  const auto token = transaction.views.tokens.find(id);
  if (!token) return {};
  const std::uint32_t most = token->max_nodes.value_or(kMaxJoined);
  const std::uint64_t joined = transaction.scheduler.nodes_joined_with(id);
  if (joined < most) return {};
  return fail(Code::forbidden, "this token has registered " + std::to_string(joined) +
                                   " nodes; its limit is " + std::to_string(most));
}

/// Fails with `forbidden` unless the node came with a join token for ephemeral nodes, or was
/// admitted as such a node before. Any other could use its removal to get rid of its record.
Result<> check_may_be_ephemeral(const Transaction& transaction, const model::Registration& node,
                                bool again) {
  if (again) {
    const NodePtr known = transaction.scheduler.find_node(node.id);
    if (!known || known->registration.ephemeral) return {};
    return fail(Code::forbidden, "the node " + node.id.value +
                                     " has joined as a lasting node, and "
                                     "cannot become ephemeral");
  }
  if (node.joined_with) {
    const auto token = transaction.views.tokens.find(*node.joined_with);
    if (!token || token->ephemeral) return {};
  }
  return fail(Code::forbidden,
              "an ephemeral node needs a token from `vcp tokens create --role join "
              "--ephemeral`");
}

void warn_if_meant_to_be_ephemeral(const Transaction& transaction,
                                   const model::Registration& node) {
  if (node.ephemeral || !node.joined_with) return;
  const auto token = transaction.views.tokens.find(*node.joined_with);
  if (!token || !token->ephemeral) return;
  spdlog::warn(
      "the node {} has a token for ephemeral nodes, but was started without --ephemeral, so it "
      "stays listed when it ends",
      node.id.value);
}

void revoke_node_token(Transaction& transaction, const NodeId& node) {
  if (const auto token = transaction.views.tokens.find_for_node(node)) {
    erase_token(transaction, token->id);
  }
}

void renew_node_token(Transaction& transaction, const model::Node& node, const Digest& secret) {
  revoke_node_token(transaction, node.id());
  put_token(transaction, {.id = transaction.next_id<TokenId>(),
                          .secret = secret,
                          .role = "node",
                          .owner = node.registration.owner,
                          .name = node.id().value,
                          .node = node.id().value,
                          .created_at = transaction.now});
}

/// Returns whether the node has a result that is yet to be checked, or that keeps the other nodes
/// of its owner away from the task.
bool is_needed_by(const model::Task& task, const NodeId& node) {
  const model::Replication policy = replication_of(task);
  return policy.is_verified() && std::ranges::any_of(task.node_results, [&](const auto& each) {
           return each.lease.node == node &&
                  (each.judgement == model::Judgement::open || policy.distinct_owners);
         });
}

/// Searches all unfinished tasks, which each node can cause only once.
Result<bool> is_needed_by_a_task(const Transaction& transaction, const NodeId& node) {
  using enum model::TaskStatus;
  constexpr std::size_t kPage = 1'000;
  for (const model::TaskStatus status : {pending, running, verifying}) {
    TaskPage page;
    do {
      VCP_TRY_ASSIGN(page, transaction.views.tasks.list({.status = status}, page.next, kPage));
      for (const TaskPtr& shown : page.tasks) {
        // The views lack the results that were reported in this cycle.
        const TaskPtr task =
            shown->leases.empty() ? shown : transaction.scheduler.find_task(shown->id);
        if (task && is_needed_by(*task, node)) return true;
      }
    } while (page.next);
  }
  return false;
}

/// Returns why a node may not remove itself, or an empty string if it may.
Result<std::string> reason_to_keep(const Transaction& transaction, const model::Node& node) {
  // Its leases and its family keep what could be held against it.
  if (node.registration.ephemeral) return "";
  // It could register again with that token, and be rid of its track record.
  if (node.registration.joined_with) return "it registered with a join token";
  // A wrong result could not be held against it, and another node of its owner could confirm it.
  VCP_TRY_ASSIGN(const bool is_needed, is_needed_by_a_task(transaction, node.id()));
  return is_needed ? "an unfinished quorum or check has a result from it" : "";
}

}  // namespace

Result<NodePtr> RegisterNode::run(Transaction& transaction) {
  scheduler::Scheduler& scheduler = transaction.scheduler;
  const bool again =
      kind == Kind::local ? scheduler.find_node(node.id) != nullptr : kind == Kind::returning;
  if (node.ephemeral) VCP_TRY(check_may_be_ephemeral(transaction, node, again));
  if (node.joined_with) VCP_TRY(check_join_limit(transaction, *node.joined_with));
  VCP_TRY_ASSIGN(NodePtr registered,
                 scheduler.register_node(transaction.now, std::move(node), again, leaving));
  if (leaving) {
    VCP_TRY_ASSIGN(registered, scheduler.set_offline(transaction.now, registered->id()));
  }
  if (!again) warn_if_meant_to_be_ephemeral(transaction, registered->registration);
  if (kind == Kind::joining) renew_node_token(transaction, *registered, secret);
  if (kind == Kind::local) revoke_node_token(transaction, registered->id());
  if (registered->is_lost()) VCP_TRY(RemoveNode{registered->id()}.run(transaction));
  return registered;
}

bool RegisterNode::replay(Transaction& transaction, const OriginalResponse& original) const {
  if (kind != Kind::joining) return true;
  const NodePtr known = transaction.scheduler.find_node(node.id);
  if (!known || known->registered_at != original.made_at) return false;
  renew_node_token(transaction, *known, secret);
  return true;
}

Result<> RemoveNode::run(Transaction& transaction) const {
  VCP_TRY(transaction.scheduler.remove_node(transaction.now, node));
  revoke_node_token(transaction, node);
  return {};
}

Result<protocol::Departure> LeaveMesh::run(Transaction& transaction) const {
  const NodePtr known = transaction.scheduler.find_node(node);
  if (!known) return not_found("node");
  VCP_TRY_ASSIGN(std::string reason, reason_to_keep(transaction, *known));
  if (reason.empty()) {
    VCP_TRY(RemoveNode{node}.run(transaction));
    return protocol::Departure{};
  }
  RegisterNode last{
      .node = known->registration, .kind = RegisterNode::Kind::returning, .leaving = true};
  last.node.joined_with.reset();  // It is kept anyway, and must not be checked against its limit.
  VCP_TRY(last.run(transaction));
  revoke_node_token(transaction, node);
  return protocol::Departure{.kept_because = std::move(reason)};
}

Result<NodePtr> DrainNode::run(Transaction& transaction) const {
  return transaction.scheduler.set_draining(transaction.now, node, draining);
}

Result<scheduler::HeartbeatReply> Heartbeat::run(Transaction& transaction) const {
  // Saving logs at the pace of heartbeats limits both the writes and what a crash can lose.
  for (const TaskId& id : transaction.services.live_logs.unsaved(node)) {
    transaction.scheduler.touch(transaction.now, id);
  }
  if (transaction.services.contents.arrivals().has_any_from(node)) {
    transaction.scheduler.wait_for_storage(transaction.now, node,
                                           scheduler::StorageDelay::under_way);
  }
  return transaction.scheduler.heartbeat(transaction.now, node, telemetry, leases);
}

Result<> TakeBackLeases::run(Transaction& transaction) const {
  for (const scheduler::Offer& offer : offers) {
    transaction.scheduler.take_back(transaction.now, offer.lease);
  }
  return {};
}

Result<TaskPtr> ReportResult::run(Transaction& transaction) const {
  scheduler::Scheduler& scheduler = transaction.scheduler;
  if (const TaskPtr active = scheduler.find_task(report.task)) {
    // A training succeeds through its update (AcceptFlUpdate). A report can only confirm that.
    if (active->spec->training && report.outcome == RunStatus::ok) {
      const auto live = std::ranges::find(active->leases, report.epoch, &model::Lease::epoch);
      if (live != active->leases.end()) {
        return fail(Code::conflict,
                    "a training task ends with its update, and none has been accepted");
      }
      return handle_late_report(active, report);
    }
    const std::size_t before = active->node_results.size();
    auto task = scheduler.report(transaction.now, report);
    // For a task with checkpoints, the scheduler lists the content that it keeps.
    if (!task || active->spec->has_checkpoints() || (*task)->node_results.size() == before) {
      return task;
    }
    for (const model::Payload* payload : report.result.payloads()) {
      transaction.refer((*task)->spec->owner, *payload->content, payload->size);
    }
    return task;
  }
  scheduler.note_late(transaction.now, report);
  VCP_TRY_ASSIGN(const TaskPtr ended, transaction.views.tasks.find(report.task));
  if (!ended) return fail(Code::not_found, "no such task");
  VCP_TRY(keep_late_log(transaction, *ended, report));
  return handle_late_report(ended, report);
}

Result<std::vector<Result<TaskPtr>>> ReportResults::run(Transaction& transaction) const {
  std::vector<Result<TaskPtr>> outcomes;
  outcomes.reserve(reports.size());
  for (const Result<ReportResult>& each : reports) {
    outcomes.push_back(each ? each->run(transaction) : std::unexpected(each.error()));
  }
  return outcomes;
}

Result<bool> NeedsContent::run(Transaction& transaction) const {
  return transaction.scheduler.needs_content(node, content);
}

}  // namespace vcp::server
