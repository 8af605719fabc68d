// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <functional>

#include "vcp/fl/parallel.hpp"
#include "vcp/rounds/receipt.hpp"

namespace vcp::rounds {

/// Returns the path of a local file that is known to have this hash.
using FetchFile = std::function<Result<std::filesystem::path>(const Digest&)>;

/// Fails with `corrupt` unless `next` names `previous` and starts from its model and optimizer.
[[nodiscard]] Result<> check_continues(const Receipt& previous, const Receipt& next);

/// Computes the round again in `folder`. Fails with `corrupt` unless `opening` holds exactly the
/// receipt's updates, and they give the receipt's model and optimizer state to the bit.
[[nodiscard]] Result<> recompute(const Receipt& receipt, const Opening& opening,
                                 const FetchFile& fetch, const std::filesystem::path& folder,
                                 const fl::ParallelFor& parallel);

}  // namespace vcp::rounds
