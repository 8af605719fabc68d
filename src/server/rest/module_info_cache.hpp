// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <memory>
#include <mutex>
#include <unordered_map>

#include "vcp/base/hash.hpp"
#include "vcp/wasm/module_info.hpp"

namespace vcp::rest {

/// A cache of the exports and imports of modules. Evicts the oldest entries when it exceeds its
/// limit on entries or bytes. Thread-safe.
class ModuleInfoCache {
 public:
  using Ptr = std::shared_ptr<const wasm::ModuleInfo>;

  [[nodiscard]] Ptr find(const Digest& digest) const;
  Ptr put(const Digest& digest, wasm::ModuleInfo info);

 private:
  static constexpr std::size_t kMaxEntries = 1'000;
  static constexpr std::size_t kMaxBytes = 64 << 20;

  mutable std::mutex mutex_;
  std::unordered_map<Digest, Ptr> infos_;
  std::deque<Digest> oldest_;
  std::size_t bytes_ = 0;
};

}  // namespace vcp::rest
