// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <unordered_map>

#include "vcp/base/system/digest_directory.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/store/content.hpp"

namespace vcp::store {

/// Limits the size of a directory whose files can all be fetched again, by removing those that were
/// used least recently. A file is never removed while it is kept. Thread-safe.
class LocalCopies : public std::enable_shared_from_this<LocalCopies> {
 public:
  LocalCopies(DigestDirectory files, std::uint64_t max_bytes)
      : files_(std::move(files)), max_bytes_(max_bytes) {}

  /// Takes stock of the directory, and trims it.
  void load();

  /// Keeps a file, which need not exist yet. Does not touch the disk.
  [[nodiscard]] ContentStore::Kept keep(const Digest& digest);

  [[nodiscard]] bool has(const Digest& digest) const;

  /// Counts a new file, which the caller keeps, and trims the others.
  void add(const Digest& digest, std::uint64_t bytes);

  /// Removes a file, even if it is kept.
  [[nodiscard]] Result<> remove(const Digest& digest);

  /// Removes files until the rest is within the limit, or kept.
  void trim();

  /// Calls `fetch` once no other thread is fetching the same file, which the caller keeps.
  [[nodiscard]] Result<> fetch_alone(const Digest& digest, const std::function<Result<>()>& fetch);

 private:
  struct Entry {
    std::uint64_t bytes = 0;  ///< 0 if there is no file
    std::uint64_t last_use = 0;
    std::uint32_t keepers = 0;
    bool is_being_fetched = false;
  };

  void release(const Digest& digest);
  /// Freeing a large file is slow, so it stays open in `last_use`, which should outlive the lock.
  [[nodiscard]] Result<> unlink(const Digest& digest, std::optional<File>& last_use)
      VCP_REQUIRES(mutex_);

  const DigestDirectory files_;
  const std::uint64_t max_bytes_;

  mutable Mutex mutex_;
  std::condition_variable fetched_;
  std::unordered_map<Digest, Entry> entries_
      VCP_GUARDED_BY(mutex_);  // the files that exist or are kept
  std::map<std::uint64_t, Digest> idle_
      VCP_GUARDED_BY(mutex_);  // those that are not kept, by their last use
  std::uint64_t uses_ VCP_GUARDED_BY(mutex_) = 0;
  std::uint64_t bytes_ VCP_GUARDED_BY(mutex_) = 0;
};

}  // namespace vcp::store
