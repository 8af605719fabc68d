// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "vcp/base/checkpoint.hpp"
#include "vcp/base/result.hpp"
#include "vcp/model/task.hpp"
#include "vcp/store/backend.hpp"

/// The verified checkpoints of each task. They are stored apart from its record, which holds only
/// their number, because a long task has millions.
namespace vcp::server {

/// Returns what the task's list adds to its owner's usage.
[[nodiscard]] std::uint64_t checkpoint_list_bytes(const model::Task& task);

/// Stores checkpoints from the index `first` on, in place of any that were there.
void put_checkpoints(store::Batch& batch, const TaskId& task, std::uint64_t first,
                     std::span<const Checkpoint> checkpoints);

/// Returns the checkpoints with indexes in [first, last), or fewer if the list is being deleted.
[[nodiscard]] Result<std::vector<Checkpoint>> read_checkpoints(const store::Backend& backend,
                                                               const TaskId& task,
                                                               std::uint64_t first,
                                                               std::uint64_t last);

/// Marks the list of a deleted task for `erase_forgotten_checkpoints`.
void forget_checkpoints(store::Batch& batch, const TaskId& task);

/// Erases about `most` entries of marked lists, and returns whether any may be left. `reached` must
/// be empty for the first call, and tells the next one where to continue.
[[nodiscard]] Result<bool> erase_forgotten_checkpoints(const store::Backend& backend,
                                                       store::Batch& batch, std::size_t most,
                                                       std::string& reached);

}  // namespace vcp::server
