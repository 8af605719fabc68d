// SPDX-License-Identifier: Apache-2.0
#include "on_commit.hpp"

#include <utility>

#include "vcp/base/logging.hpp"

namespace vcp::server {

// --- LeasePolls

void LeasePolls::open(CommitCycle& cycle, const NodeId& node, std::uint32_t max, Duration wait,
                      Resume resume) {
  const scheduler::PollId id{++last_id_};
  const Result<> opened =
      cycle.transaction.scheduler.poll(id, node, max, cycle.transaction.now + wait);
  if (!opened) {
    cycle.when_durable.emplace_back(
        [error = opened.error(), resume = std::move(resume)](const Result<>&) mutable {
          resume(std::unexpected(error));
        });
    return;
  }
  polls_.emplace(id, std::move(resume));
}

void LeasePolls::on_commit(scheduler::Changes& changes, CommitCycle& cycle) {
  for (auto& [id, offers] : changes.polls) {
    cycle.respond(std::move(polls_.extract(id).mapped()), std::move(offers));
  }
}

void LeasePolls::on_failure(const Error& failure) {
  for (auto& [id, resume] : std::exchange(polls_, {})) resume(std::unexpected(failure));
}

// --- SilentNodes

namespace {

struct RemoveSilentNodes {
  static void run(Transaction& transaction) {
    for (const NodeId& id : transaction.scheduler.expired_nodes(transaction.now)) {
      spdlog::info("removing node {}: it was silent for too long", id.value);
      const Result<> removed = transaction.remove_node(id);
      static_cast<void>(removed);  // cannot fail: the node exists
    }
  }
};

}  // namespace

void SilentNodes::sweep(Transaction& transaction) {
  if (transaction.scheduler.expired_nodes(transaction.now).empty()) return;
  queue_.send(RemoveSilentNodes{});
}

}  // namespace vcp::server
