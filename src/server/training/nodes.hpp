// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "engine/command.hpp"
#include "state/training/entry.hpp"

/// Mesh nodes as FL clients. A training task requests one node for each update that a round lacks.
namespace vcp::server {

/// Submits a training task for the updates that the open round lacks and has not yet requested.
void request_training(Transaction& transaction, const FlJobEntry& entry, FlJob& job);

/// Cancels the training tasks of rounds earlier than `before`.
void release_nodes(Transaction& transaction, FlJob& job, std::uint64_t before = UINT64_MAX);

/// Completes the node's training lease, whose result is the update. Returns false if the node holds
/// no lease for that round.
[[nodiscard]] bool end_training(Transaction& transaction, const FlJob& job, const NodeId& node,
                                std::uint64_t round);

}  // namespace vcp::server
