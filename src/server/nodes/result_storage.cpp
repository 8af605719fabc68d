// SPDX-License-Identifier: Apache-2.0
#include "result_storage.hpp"

#include <utility>

#include "engine/transaction.hpp"

namespace vcp::server {
namespace {

struct NoteFailedStorage {
  NodeId node;

  [[nodiscard]] Result<> run(Transaction& transaction) const {
    transaction.scheduler.wait_for_storage(transaction.now, node, scheduler::StorageDelay::failed);
    return {};
  }
};

}  // namespace

Async<void> excuse_for_storage(const Core& core, const NodeId& node) {
  NoteFailedStorage command{.node = node};
  const Result<> noted = co_await core.coordinator.send(std::move(command));
  static_cast<void>(noted);  // If this fails, the node's next offer brings another chance.
}

Async<void> excuse_if_disk_is_full(const Core& core, const NodeId& node) {
  const bool is_full = !core.contents.has_room(Contents::kMinFreeBytes);
  if (is_full) co_await excuse_for_storage(core, node);
}

}  // namespace vcp::server
