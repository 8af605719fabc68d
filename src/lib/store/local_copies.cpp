// SPDX-License-Identifier: Apache-2.0
#include "local_copies.hpp"

#include <fcntl.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "vcp/base/logging.hpp"

namespace vcp::store {
namespace {

/// Smaller files count as this much, which bounds the number of files and the memory for them.
constexpr std::uint64_t kLeastCountedBytes = 32 << 10;

}  // namespace

void LocalCopies::load() {
  std::vector<DigestDirectory::Entry> found = files_.evict(max_bytes_);
  std::ranges::reverse(found);
  for (const auto& [digest, bytes] : found) {
    const ContentStore::Kept kept = keep(digest);
    add(digest, bytes);
  }
}

ContentStore::Kept LocalCopies::keep(const Digest& digest) {
  {
    const MutexLock lock(mutex_);
    Entry& entry = entries_[digest];
    if (entry.keepers++ == 0) idle_.erase(entry.last_use);
  }
  return {this, [self = shared_from_this(), digest](const void*) { self->release(digest); }};
}

void LocalCopies::release(const Digest& digest) {
  const MutexLock lock(mutex_);
  Entry& entry = entries_.at(digest);
  if (--entry.keepers > 0) return;
  if (entry.bytes == 0) {
    entries_.erase(digest);
    return;
  }
  entry.last_use = ++uses_;
  idle_.emplace(entry.last_use, digest);
}

bool LocalCopies::has(const Digest& digest) const {
  const MutexLock lock(mutex_);
  const auto found = entries_.find(digest);
  return found != entries_.end() && found->second.bytes > 0;
}

void LocalCopies::add(const Digest& digest, std::uint64_t bytes) {
  {
    const MutexLock lock(mutex_);
    Entry& entry = entries_.at(digest);
    bytes_ -= entry.bytes;
    entry.bytes = std::max(bytes, kLeastCountedBytes);
    bytes_ += entry.bytes;
  }
  trim();
}

Result<> LocalCopies::remove(const Digest& digest) {
  std::optional<File> last_use;
  const MutexLock lock(mutex_);
  return unlink(digest, last_use);
}

void LocalCopies::trim() {
  while (true) {
    std::optional<File> last_use;
    const MutexLock lock(mutex_);
    if (bytes_ <= max_bytes_ || idle_.empty()) return;
    const Digest oldest = idle_.begin()->second;
    if (const Result<> removed = unlink(oldest, last_use); !removed) {
      spdlog::warn("cannot remove a cached file: {}", removed.error().message);
    }
  }
}

Result<> LocalCopies::unlink(const Digest& digest, std::optional<File>& last_use) {
  if (const auto found = entries_.find(digest); found != entries_.end()) {
    Entry& entry = found->second;
    bytes_ -= std::exchange(entry.bytes, 0);
    idle_.erase(entry.last_use);
    if (entry.keepers == 0) entries_.erase(found);
  }
  if (auto file = File::open(files_.path(digest), O_RDONLY)) last_use = std::move(*file);
  return files_.remove(digest);
}

Result<> LocalCopies::fetch_alone(const Digest& digest, const std::function<Result<>()>& fetch) {
  MutexLock lock(mutex_);
  Entry& entry = entries_.at(digest);
  fetched_.wait(lock, [&entry] { return !entry.is_being_fetched; });
  entry.is_being_fetched = true;
  lock.unlock();
  const auto end_turn = [this](Entry* ended) {
    const MutexLock again(mutex_);
    ended->is_being_fetched = false;
    fetched_.notify_all();
  };
  const std::unique_ptr<Entry, decltype(end_turn)> turn(&entry, end_turn);
  return fetch();
}

}  // namespace vcp::store
