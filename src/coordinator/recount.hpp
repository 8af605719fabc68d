// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::coordinator {

/// Counts what each owner stores from the records, unless the store has that count already. All
/// content is taken to have been used at `now`, because earlier releases did not record its use.
/// Also raises counts in Table::content that are too low, and notes the tasks that retries
/// replaced.
///
/// Commits to the store, so it must be called before the first turn. Takes bounded memory. If it is
/// interrupted, the next call starts again.
[[nodiscard]] Result<> recount_usage(store::Backend& backend, Time now);

}  // namespace vcp::coordinator
