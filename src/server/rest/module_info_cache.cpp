// SPDX-License-Identifier: Apache-2.0
#include "module_info_cache.hpp"

namespace vcp::rest {

namespace {

/// Returns the approximate memory usage of `info`.
std::size_t bytes_of(const wasm::ModuleInfo& info) {
  std::size_t bytes = sizeof info;
  for (const wasm::Import& each : info.imports) {
    bytes += sizeof each + each.module.size() + each.name.size();
  }
  for (const wasm::Export& each : info.exports) bytes += sizeof each + each.name.size();
  return bytes;
}

}  // namespace

ModuleInfoCache::Ptr ModuleInfoCache::find(const Digest& digest) const {
  const MutexLock lock(mutex_);
  const auto found = infos_.find(digest);
  return found == infos_.end() ? nullptr : found->second;
}

ModuleInfoCache::Ptr ModuleInfoCache::put(const Digest& digest, wasm::ModuleInfo info) {
  auto record = std::make_shared<const wasm::ModuleInfo>(std::move(info));
  const MutexLock lock(mutex_);
  const auto [entry, fresh] = infos_.try_emplace(digest, std::move(record));
  Ptr kept = entry->second;
  if (fresh) {
    oldest_.push_back(digest);
    bytes_ += bytes_of(*kept);
  }
  while (infos_.size() > kMaxEntries || (bytes_ > kMaxBytes && infos_.size() > 1)) {
    const auto oldest = infos_.extract(oldest_.front());
    bytes_ -= bytes_of(*oldest.mapped());
    pause_problems_.erase(oldest.key());
    oldest_.pop_front();
  }
  return kept;
}

std::optional<std::string> ModuleInfoCache::find_pause_problem(const Digest& digest) const {
  const MutexLock lock(mutex_);
  const auto found = pause_problems_.find(digest);
  if (found == pause_problems_.end()) return std::nullopt;
  return found->second;
}

void ModuleInfoCache::put_pause_problem(const Digest& digest, std::string problem) {
  const MutexLock lock(mutex_);
  if (infos_.contains(digest)) pause_problems_.insert_or_assign(digest, std::move(problem));
}

}  // namespace vcp::rest
