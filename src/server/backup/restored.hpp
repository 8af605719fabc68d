// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/store/backend.hpp"

/// A copy of a store has no record of what the original did after the copy was made. A server that
/// starts from the copy must never reuse a number assigned by the original or by another copy.
namespace vcp::server {

/// Marks the store as a copy made at `now`.
void mark_as_copy(store::Batch& batch, Time now);

/// Makes epochs and event numbers continue from the current time in microseconds, which is greater
/// than any number a coordinator has used so far. Also tells learning jobs that they may have spent
/// more privacy than they know.
[[nodiscard]] Result<> mark_as_rewound(store::Batch& batch, const store::Backend& store, Time now);

/// Turns a copy that has never been opened into an ordinary store, in a single commit, before
/// anything is read. Does nothing if the store is not such a copy.
[[nodiscard]] Result<> adopt_copy(store::Backend& store, Time now);

}  // namespace vcp::server
