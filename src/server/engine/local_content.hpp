// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "coordinator.hpp"

namespace vcp::server {

/// Fetches content from the bucket unless it is in the cache, and keeps it there while the result
/// exists. Reading it then never waits for the bucket, so any pool may. Does nothing if the mesh
/// has no bucket.
[[nodiscard]] inline Async<Result<store::ContentStore::Kept>> keep_local(const Core& core,
                                                                         Digest digest) {
  const store::ContentStore& files = core.contents.files();
  if (auto kept = files.keep_if_at_hand(digest)) co_return std::move(*kept);
  co_return co_await core.contents.fetches().keep(files, core.pools.bucket, digest);
}

}  // namespace vcp::server
