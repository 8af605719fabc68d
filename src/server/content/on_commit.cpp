// SPDX-License-Identifier: Apache-2.0
#include "on_commit.hpp"

#include <utility>

#include "recount.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

Result<> ContentAccounting::load(RecoveredState& /*stored*/) {
  VCP_TRY(recount_usage(backend_, services_.clock.now()));
  return services_.views.usage.load();
}

void ContentAccounting::on_commit(scheduler::Changes& changes, CommitCycle& cycle) {
  Transaction& transaction = cycle.transaction;
  for (const auto& [owner, content, size] : changes.added_contents) {
    transaction.refer(owner, content, size);
  }
  for (const auto& [owner, content] : changes.dropped_contents) transaction.release(owner, content);
  if (!transaction.unreferenced.empty()) remove_unreferenced(cycle);
  if (!transaction.batch.empty()) services_.views.usage.record(transaction.batch);

  // Counts that have reached the disk no longer need to be kept in memory.
  const std::uint64_t durable = gate_.durable();
  services_.contents.forget(durable);
  services_.views.usage.forget(durable);
}

/// Removes the files that lost their last reference in this cycle, once the commit is durable.
void ContentAccounting::remove_unreferenced(CommitCycle& cycle) {
  cycle.follow_up(
      [this, commit = cycle.transaction.commit, files = std::move(cycle.transaction.unreferenced)] {
        services_.contents.forget(commit);
        for (const Digest& digest : files) services_.remove_later(digest);
      });
}

void ContentAccounting::roll_back(RecoveredState& /*stored*/) {
  if (const Result<> loaded = services_.views.usage.load(); !loaded) {
    spdlog::error("cannot reload the owners' storage usage: {}", loaded.error().message);
  }
}

}  // namespace vcp::server
