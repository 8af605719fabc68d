// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <functional>
#include <string_view>

#include "records/records.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::sim {

inline bool is_gang(const model::Task& task) { return task.spec->requirements.min_nodes > 1; }

inline const model::Lease* find_lease(const model::Task& task, Epoch epoch) {
  const auto found = std::ranges::find(task.leases, epoch, &model::Lease::epoch);
  return found == task.leases.end() ? nullptr : &*found;
}

inline bool has_answer(const model::Task& task, Epoch epoch) {
  return std::ranges::any_of(task.node_results, [epoch](const model::NodeResult& each) {
    return each.lease.epoch == epoch;
  });
}

inline bool has_attempt(const model::Task& task, Epoch epoch) {
  return std::ranges::find(task.failures, epoch, &model::Attempt::epoch) != task.failures.end();
}

/// Calls `visit` for every task in a table.
inline void for_each_task(const store::Backend& disk, store::Table table,
                          const std::function<void(const model::Task&)>& visit) {
  const auto decode = [&visit](std::string_view, std::string_view bytes) {
    const auto task = server::decode_task(bytes);
    if (task) visit(*task);
    return task.has_value();
  };
  static_cast<void>(disk.scan(table, "", "", store::Order::ascending, decode));
}

}  // namespace vcp::sim
