// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "api/session.hpp"
#include "vcp/base/byte_source.hpp"
#include "vcp/base/checkpoint.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"
#include "vcp/model/check_record.hpp"

/// Gets the checkpoints and states of a task, and checks them against its verified receipt.
namespace vcp::cli {

[[nodiscard]] model::CheckpointHash read_checkpoint_hash(const json::Value& receipt);

/// Downloads the task's checkpoints. Fails with `corrupt` if they are not those of the receipt, and
/// with `conflict` if the server no longer has them.
[[nodiscard]] Result<std::vector<Checkpoint>> fetch_checkpoints(Session& session,
                                                                const json::Value& receipt);

/// The state at one of a task's checkpoints.
struct ListedState {
  std::uint64_t number = 0;  ///< of the checkpoint; 0 stands for the program's beginning
  Checkpoint checkpoint = {};
  ByteSource file = {};
};

/// Opens a state file. Fails unless it is that of a checkpoint in `earlier`.
[[nodiscard]] Result<ListedState> open_listed_state(const std::string& path,
                                                    std::span<const Checkpoint> earlier);

/// Downloads the coordinator's state to `path`, if it has that of a checkpoint in `earlier`.
/// Otherwise returns the program's beginning.
[[nodiscard]] Result<ListedState> fetch_listed_state(Session& session, const json::Value& receipt,
                                                     std::span<const Checkpoint> earlier,
                                                     const std::string& path);

}  // namespace vcp::cli
