// SPDX-License-Identifier: Apache-2.0
#include "on_commit.hpp"

#include <utility>

#include "commands.hpp"
#include "state/recovery.hpp"
#include "vcp/base/logging.hpp"

namespace vcp::server {

// --- LeasePolls

namespace {

struct EndPoll {
  scheduler::PollId id;

  void run(Transaction& transaction) const { transaction.scheduler.end_poll(id); }
};

struct EndPollsOfNode {
  NodeId node;

  void run(Transaction& transaction) const { transaction.scheduler.end_polls(node); }
};

}  // namespace

Async<Result<std::vector<scheduler::Offer>>> LeasePolls::lease(NodeId node, std::uint32_t max,
                                                               Duration wait,
                                                               const std::stop_token& abandoned) {
  return queue_.wait_for<std::vector<scheduler::Offer>>(
      [this, node = std::move(node), max, wait, abandoned](CommitCycle& cycle, Resume resume) {
        const scheduler::PollId id{++last_id_};
        const Result<> opened =
            cycle.transaction.scheduler.poll(id, node, max, cycle.transaction.now + wait);
        if (opened) {
          polls_.emplace(id, Poll{std::move(resume), queue_.send_on_stop(abandoned, EndPoll{id})});
          return;
        }
        cycle.when_durable.emplace_back(
            [error = opened.error(), resume = std::move(resume)](const Result<>&) mutable {
              resume(std::unexpected(error));
            });
      });
}

void LeasePolls::end_polls_of(NodeId node) { queue_.send(EndPollsOfNode{std::move(node)}); }

void LeasePolls::on_commit(scheduler::Changes& changes, CommitCycle& cycle) {
  for (auto& [id, offers] : changes.polls) {
    cycle.respond(std::move(polls_.extract(id).mapped().resume), std::move(offers));
  }
}

void LeasePolls::on_failure(const Error& failure) {
  for (auto& [id, poll] : std::exchange(polls_, {})) poll.resume(std::unexpected(failure));
}

// --- SilentNodes

namespace {

struct RemoveSilentNodes {
  static void run(Transaction& transaction) {
    for (const NodeId& id : transaction.scheduler.expired_nodes(transaction.now)) {
      spdlog::info("removing node {}: it was silent for too long", id.value);
      const Result<> removed = RemoveNode{id}.run(transaction);
      static_cast<void>(removed);  // cannot fail: the node exists
    }
  }
};

struct RemoveLostNodes {
  std::vector<NodeId> nodes;

  void run(Transaction& transaction) const {
    for (const NodeId& id : nodes) {
      const model::NodePtr node = transaction.scheduler.find_node(id);
      if (!node || !node->is_lost()) continue;
      const Result<> removed = RemoveNode{id}.run(transaction);
      static_cast<void>(removed);  // cannot fail: the node exists
    }
  }
};

}  // namespace

Result<> SilentNodes::load(RecoveredState& stored) {
  for (const auto& node : stored.nodes) {
    if (node->is_lost()) lost_.push_back(node->id());
  }
  return {};
}

void SilentNodes::on_commit(scheduler::Changes& changes, CommitCycle& /*cycle*/) {
  for (const auto& change : changes.nodes) {
    if (change.record->is_lost()) lost_.push_back(change.record->id());
  }
  if (!lost_.empty()) queue_.send(RemoveLostNodes{std::exchange(lost_, {})});
}

void SilentNodes::sweep(Transaction& transaction) {
  if (transaction.scheduler.expired_nodes(transaction.now).empty()) return;
  queue_.send(RemoveSilentNodes{});
}

}  // namespace vcp::server
