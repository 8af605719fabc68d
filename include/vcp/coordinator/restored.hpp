// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/store/backend.hpp"

/// A copy of a store does not know what its original has done since. A server that continues with
/// it must never reuse a number that the original, or another copy, has given to something else.
namespace vcp::coordinator {

/// Marks the store as a copy made at this time.
void mark_as_copy(store::Batch& batch, Time now);

/// Makes epochs and event numbers continue from the current time in microseconds, which is more
/// than any coordinator has used so far.
[[nodiscard]] Result<> skip_used_numbers(store::Batch& batch, const store::Backend& store,
                                         Time now);

/// Turns a copy that has never been opened into an ordinary store, in a single commit, before
/// anything is read. Does nothing to other stores.
[[nodiscard]] Result<> go_on_with_copy(store::Backend& store, Time now);

}  // namespace vcp::coordinator
