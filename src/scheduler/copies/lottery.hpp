// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>

#include "draws/draws.hpp"
#include "placement/backlog.hpp"
#include "records/leases.hpp"
#include "records/nodes.hpp"
#include "stragglers.hpp"
#include "vcp/base/random.hpp"

namespace vcp::scheduler {

/// Draws the nodes for copies. Busy nodes take part too: a liar does no work, so it is always idle,
/// and a draw among the idle nodes would favour it.
class Lottery {
 public:
  Lottery(Random& random, const Nodes& nodes, const Leases& leases, const Draws& draws,
          const Backlog& backlog)
      : random_(random), nodes_(nodes), leases_(leases), draws_(draws), backlog_(backlog) {}

  /// Returns one of the eligible nodes, by its share for a quorum and otherwise each with the same
  /// probability. Returns nullopt if there are fewer than `needed`, which must not be 0.
  [[nodiscard]] std::optional<Handle> draw(const Sibling& sibling, std::size_t needed);

  /// Returns whether the node may run a copy of the task as soon as it has room.
  [[nodiscard]] bool is_eligible(const Sibling& sibling, Handle node) const;

 private:
  [[nodiscard]] std::optional<Handle> draw_by_share(const Sibling& sibling, const DrawPool& pool,
                                                    std::size_t needed);
  [[nodiscard]] bool is_busy_with_copy(Handle node) const;

  Random& random_;
  const Nodes& nodes_;
  const Leases& leases_;
  const Draws& draws_;
  const Backlog& backlog_;
};

}  // namespace vcp::scheduler
