// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>

#include "content.hpp"
#include "state/latch.hpp"
#include "vcp/base/system/mutex.hpp"

namespace vcp::rest {

/// The gzip forms of the modules that were requested most recently. Thread-safe.
class CompressedModules {
 public:
  using Bytes = std::shared_ptr<const std::string>;

  /// Returns the compressed module, or null if it must be sent as it is. The first request has a
  /// pool compress it, and all requests wait for that, for a limited time.
  [[nodiscard]] Async<Bytes> find(State& api, Digest module, std::uint64_t size);

 private:
  using Clock = std::chrono::steady_clock;

  struct Entry {
    Bytes bytes = {};  ///< null while it is compressed, and if that did not make it smaller
    std::shared_ptr<server::Latch> queued = {};  ///< null once it has been compressed
    Clock::time_point used_at = {};
  };

  /// Returns whether the caller must have the module compressed, and then call `finish`.
  [[nodiscard]] bool begin(const Digest& module, const Executor& executor);
  [[nodiscard]] Entry use(const Digest& module);
  void finish(const Digest& module, const Result<Bytes>& bytes);

  Mutex mutex_;
  std::unordered_map<Digest, Entry> entries_ VCP_GUARDED_BY(mutex_);
  std::size_t bytes_ VCP_GUARDED_BY(mutex_) = 0;
};

/// Sends a module as send_content() does, but compressed if the request accepts gzip and has
/// neither a range nor a condition.
[[nodiscard]] Async<Result<>> send_module(ContentState& api, http::Exchange& exchange,
                                          Digest module, std::uint64_t size, ContentHead head);

}  // namespace vcp::rest
