// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <unordered_map>

#include "state/pool.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/store/content.hpp"

namespace vcp::server {

/// The content that requests are waiting for because it is not in the cache. All requests for one
/// file share a single job of the pool, so that they leave its threads to others. Thread-safe.
class Fetches {
 public:
  /// Does what ContentStore::keep does, on `pool`.
  [[nodiscard]] Async<Result<store::ContentStore::Kept>> keep(const store::ContentStore& files,
                                                              Pool& pool, Digest digest);

  [[nodiscard]] bool is_awaited(const Digest& digest) const;

 private:
  struct Fetch;

  /// Returns the fetch of this content, which is `fresh` unless another is under way.
  [[nodiscard]] std::shared_ptr<Fetch> join(const Digest& digest,
                                            const std::shared_ptr<Fetch>& fresh);
  void end(const Digest& digest);

  mutable Mutex mutex_;
  std::unordered_map<Digest, std::shared_ptr<Fetch>> under_way_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::server
