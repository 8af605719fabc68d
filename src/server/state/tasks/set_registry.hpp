// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "vcp/base/system/mutex.hpp"
#include "vcp/scheduler/scheduler.hpp"

namespace vcp::server {

/// All stored sets, in memory. Readers copy pointers; only the writer makes changes.
class SetRegistry {
 public:
  [[nodiscard]] model::SetPtr find(const model::SetId& id) const;

  /// Returns up to `limit` sets created before `before`, newest first, optionally for one owner.
  [[nodiscard]] std::vector<model::SetPtr> list(const std::optional<std::string>& owner,
                                                const std::optional<model::SetId>& before,
                                                std::size_t limit) const;

  /// Returns the number of sets that the owner has.
  [[nodiscard]] std::size_t count(const std::string& owner) const;

  // Only for the writer.
  void apply(std::span<const scheduler::Change<model::SetPtr>> changes,
             std::span<const model::SetId> removed);
  void assign(std::vector<model::SetPtr> sets);  ///< replaces all sets

 private:
  using Sets = std::map<model::SetId, model::SetPtr>;

  void put(const model::SetPtr& set) VCP_REQUIRES(mutex_);

  mutable SharedMutex mutex_;
  Sets sets_ VCP_GUARDED_BY(mutex_);
  std::unordered_map<std::string, Sets> by_owner_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::server
