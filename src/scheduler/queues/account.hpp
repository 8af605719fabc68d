// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <unordered_map>

#include "ready.hpp"

namespace vcp::scheduler {

/// The record that the draws keep of the recent tasks of some classes; see `Accounts`. A task is
/// open from its first lease until it ends.
struct Account {
  bool is_common = false;  ///< It is the one for all classes that suit most nodes.
  std::uint64_t open = 0;
  std::uint64_t closed = 0;
  std::uint64_t disputed = 0;  ///< Open tasks whose results differ.
  Duration typical_run{0};     ///< A moving average over confirmed results.
  bool has_backlog = false;    ///< The last placement ran out of nodes.

  std::map<Handle, std::uint32_t> unpaid = {};  ///< Each node's credit from this round.
  std::uint64_t earned = 0;                     ///< The credit paid since it was last halved.

  /// Credit that counts only in the draws of these classes.
  std::unordered_map<Handle, std::uint32_t> local_credit = {};

  /// The most that each node's share counts for. Without an entry, that of the common account
  /// holds.
  std::unordered_map<Handle, double> ceilings = {};
};

}  // namespace vcp::scheduler
