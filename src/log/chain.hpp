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
  ReceiptPtr first = {};  ///< of the first segment or the task itself; null if it was not reached
};

/// What the links of a receipt lead to.
struct Chain {
  Run run = {};
  WeakestLink weakest = {.level = Assurance::proof};
  std::size_t links = 0;
  bool bounded = false;

  /// Makes this task the weakest link, unless an earlier one is as weak.
  void weaken(Assurance level, std::string task_id, std::string_view reason = {});
};

/// Verifies every receipt that `head` rests on. Fails in the step "chain", or as `fetch` does.
[[nodiscard]] Result<Chain> follow_chain(ReceiptPtr head, const TrustPolicy& policy,
                                         const FetchReceipt& fetch);

}  // namespace vcp::log
