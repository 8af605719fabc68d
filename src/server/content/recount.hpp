// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::server {

/// Computes each owner's storage usage from the records, unless the store already has it. All
/// content is assumed to have been used at `now`, because earlier releases did not record its use.
/// Also raises counts in Table::content that are too low, and marks tasks replaced by retries.
///
/// Commits to the store, so it must be called before the first cycle. Uses bounded memory. If it is
/// interrupted, the next call starts over.
[[nodiscard]] Result<> recount_usage(store::Backend& backend, Time now);

}  // namespace vcp::server
