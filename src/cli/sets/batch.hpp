// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "api/responses.hpp"

namespace vcp::cli {

/// The items of a task that has several. Its parameters say all this, so that any later command can
/// present the items as if each had been a task.
struct ItemBatch {
  std::uint64_t first = 0;
  std::uint64_t count = 0;
  std::uint64_t total = 0;              ///< the number of items in the whole set
  std::string kind = {};                ///< the parameter that names an item, such as "file"
  std::vector<std::string> names = {};  ///< one for each item, or none
  std::set<std::uint64_t> unread = {};  ///< items without a frame, counted from `first`
};

[[nodiscard]] Members<std::string> batch_parameters(const ItemBatch& batch);

/// Returns the batch that a task's parameters describe, or nullopt for any other task.
[[nodiscard]] std::optional<ItemBatch> batch_of(const TaskInfo& task);

/// Returns whether the items of a batch should run again singly: it has failed in a way that one
/// item, or their number, may have caused.
[[nodiscard]] bool needs_splitting(const TaskInfo& task, const ItemBatch& batch);

/// Returns the tag, as K=V, of the tasks that run the items of a failed batch singly.
[[nodiscard]] std::string split_batch_tag(const TaskInfo& task);

}  // namespace vcp::cli
