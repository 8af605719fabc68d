// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "api/responses.hpp"
#include "api/session.hpp"
#include "job_watch.hpp"
#include "vcp/base/result.hpp"

/// Reads the tasks of a set, and the items in them.
namespace vcp::cli {

[[nodiscard]] Result<SetInfo> fetch_set_info(Session& session, const std::string& set);

/// Calls `visit` for each task of a set, in order. A non-empty `status` filters the tasks.
[[nodiscard]] Result<> for_each_task(Session& session, const std::string& set,
                                     const std::string& status,
                                     const std::function<Result<>(const TaskInfo&)>& visit);

/// An ordinary task, or one item of a batch. It is valid only while it is visited.
struct SetItem {
  /// For an item of a batch, the index, parameters, status and failure that its own task would
  /// have.
  const TaskInfo& task;
  std::string_view output = {};  ///< empty unless it has completed

  // Only for an item of a batch.
  std::uint64_t total = 0;       ///< the number of items in the set
  std::string_view header = {};  ///< see ResultFrame
  std::string error = {};        ///< why it has not completed
};

using VisitItem = std::function<Result<>(const SetItem&)>;

/// Returns the number of items in a set of batches. Returns 0 for any other set, or on an error.
[[nodiscard]] std::uint64_t count_batched_items(Session& session, const std::string& set);

/// Returns the sets in which the items of a set's failed batches ran singly.
[[nodiscard]] Result<std::vector<std::string>> find_sets_of_singles(Session& session,
                                                                    const std::string& set);

/// Returns what messages call an item, given the parameter that names it, if it has one.
[[nodiscard]] std::string name_of_item(std::uint64_t index, const Members<std::string>& parameters);

/// Like for_each_task(), but expands batches into their items. The set's status says nothing about
/// those, so their errors and first warnings go to standard error. Returns how many have completed.
[[nodiscard]] Result<std::uint64_t> for_each_item(Session& session, JobWatch& job,
                                                  const std::string& set, const std::string& status,
                                                  const VisitItem& visit);

}  // namespace vcp::cli
