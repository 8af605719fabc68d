// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "vcp/base/result.hpp"
#include "vcp/log/checkpoint.hpp"
#include "vcp/log/tile.hpp"

namespace vcp::log {

/// Checks that the log at `next` is an append-only extension of the log at `seen`. Both signatures
/// must already have been verified. `read` fetches the log's tiles, which need not be trusted.
/// Fails with the error of `read`, or with `corrupt` and a description of the inconsistency.
[[nodiscard]] Result<> check_growth(const Checkpoint& seen, const Checkpoint& next,
                                    const ReadTile& read);

}  // namespace vcp::log
