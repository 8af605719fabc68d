// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>

#include "vcp/base/hash.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/wasm/module_info.hpp"

namespace vcp::rest {

/// A cache of the exports and imports of modules. Evicts the oldest entries when it exceeds its
/// limit on entries or bytes. Thread-safe.
class ModuleInfoCache {
 public:
  using Ptr = std::shared_ptr<const wasm::ModuleInfo>;

  [[nodiscard]] Ptr find(const Digest& digest) const;
  Ptr put(const Digest& digest, wasm::ModuleInfo info);

  /// These remember why a cached module cannot be paused. The text is empty if it can.
  [[nodiscard]] std::optional<std::string> find_pause_problem(const Digest& digest) const;
  void put_pause_problem(const Digest& digest, std::string problem);

 private:
  static constexpr std::size_t kMaxEntries = 1'000;
  static constexpr std::size_t kMaxBytes = 64 << 20;

  mutable Mutex mutex_;
  std::unordered_map<Digest, Ptr> infos_ VCP_GUARDED_BY(mutex_);
  std::unordered_map<Digest, std::string> pause_problems_ VCP_GUARDED_BY(mutex_);
  std::deque<Digest> oldest_ VCP_GUARDED_BY(mutex_);
  std::size_t bytes_ VCP_GUARDED_BY(mutex_) = 0;
};

}  // namespace vcp::rest
