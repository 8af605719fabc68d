// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "state/receipts/receipt_log.hpp"

namespace vcp::rest {

/// The state of one witness of the transparency log.
struct WitnessStatus {
  std::string name = {};
  bool up = false;     ///< whether it cosigned the last checkpoint that it was sent
  bool alarm = false;  ///< whether it has reported a larger or different tree since startup
  std::uint64_t cosigned_leaves = 0;  ///< the size of the last tree that it cosigned
  bool forgot = false;  ///< whether it has reported less than it had cosigned, since startup
};

/// Callbacks through which routes query the witnesses. All of them are thread-safe.
struct Witnessing {
  using Checkpoint = std::shared_ptr<const server::ReceiptLog::Published>;

  /// Returns the checkpoint with the most cosignatures among those with at least `leaves` leaves,
  /// or null if none of them is cosigned.
  std::function<Checkpoint(std::uint64_t leaves)> most_cosigned;

  /// Returns the latest checkpoint that all responding witnesses
  /// have cosigned. Its size never decreases. Never null.
  std::function<Checkpoint()> latest_agreed;

  /// Returns the state of each witness.
  std::function<std::vector<WitnessStatus>()> status;

  /// Returns the most cosigned checkpoint with at least `leaves` leaves, or `newest` if there is
  /// none.
  [[nodiscard]] Checkpoint cosigned_or(std::uint64_t leaves, const Checkpoint& newest) const {
    const Checkpoint cosigned = most_cosigned(leaves);
    return cosigned ? cosigned : newest;
  }
};

}  // namespace vcp::rest
