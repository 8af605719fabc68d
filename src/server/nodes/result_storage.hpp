// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <type_traits>

#include "engine/coordinator.hpp"

/// Stores the content of results. While the storage is slow, away or full, nodes keep their results
/// and offer them again, so their leases must not run out.
namespace vcp::server {

/// Extends the leases of a node whose result the storage did not take.
[[nodiscard]] Async<void> excuse_for_storage(const Core& core, const NodeId& node);

/// Does the same if the disk is full for everybody. Any node could declare a result that is merely
/// too large for it.
[[nodiscard]] Async<void> excuse_if_disk_is_full(const Core& core, const NodeId& node);

/// Runs `store`, which adds a part of a node's result to the contents, as Pool::run does.
template <class Store>
[[nodiscard]] Async<std::invoke_result_t<Store&>> store_result(const Core& core, const NodeId& node,
                                                               Store store) {
  core.contents.arrivals().begin(node);
  auto stored = co_await core.pools.for_content().run(store);
  core.contents.arrivals().end(node);
  if (!stored) co_await excuse_for_storage(core, node);
  co_return stored;
}

}  // namespace vcp::server
