// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "member.hpp"
#include "vcp/base/result.hpp"
#include "vcp/log/receipt_check.hpp"

namespace vcp::log {

using ReceiptPtr = std::shared_ptr<const OwnedObject>;

/// A task and the segments before it.
struct Run {
  std::vector<std::string> task_ids = {};
  ReceiptPtr first = {};  ///< receipt of the first (or only) segment; null if not reached
};

/// The result of following a receipt's links.
struct Chain {
  Run run = {};
  WeakestLink weakest = {.level = Assurance::proof};
  std::size_t links = 0;
  bool bounded = false;

  /// Records this task as the weakest link, unless an earlier one is at least as weak.
  void weaken(Assurance level, std::string task_id, std::string_view reason = {});
};

/// Verifies every receipt that `head` depends on. Fails in the "chain" step, or if `fetch` fails.
[[nodiscard]] Result<Chain> follow_chain(ReceiptPtr head, const TrustPolicy& policy,
                                         const FetchReceipt& fetch);

}  // namespace vcp::log
