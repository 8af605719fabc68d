// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <list>
#include <memory>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/digest_directory.hpp"
#include "vcp/base/system/mapped_file.hpp"
#include "vcp/base/system/mutex.hpp"

namespace vcp::node {

/// A content-addressed disk cache with a size limit and LRU eviction. Files left by an earlier
/// process are verified against their hash before first use. Thread-safe.
class DiskCache {
 public:
  /// Opens the cache in `directory`, creating the directory if necessary. Keeps the existing
  /// entries and removes partially written files.
  [[nodiscard]] static Result<std::unique_ptr<DiskCache>> open(std::filesystem::path directory,
                                                               std::uint64_t max_bytes);

  /// Returns the content, or null if it is not cached. It remains readable after it is evicted.
  [[nodiscard]] std::shared_ptr<const MappedFile> find(const Digest& id);

  /// Returns whether the content is cached, without verifying it or marking it as used.
  [[nodiscard]] bool contains(const Digest& id);

  /// Returns whether content of this size could be admitted without evicting any.
  [[nodiscard]] bool has_room(std::uint64_t bytes);

  /// A file that is being written to the cache. It is deleted unless it is passed to admit().
  class Incoming {
   public:
    Incoming(TemporaryFile file, std::uint64_t max_bytes)
        : file_(std::move(file)), max_bytes_(max_bytes) {}

    /// Appends to the file. Fails with `too_large` if the file exceeds the size of the whole cache.
    [[nodiscard]] Result<> append(std::string_view bytes);

    /// Ends the file, and returns its path. Fails with `corrupt` if `id` is not the file's hash.
    [[nodiscard]] Result<std::filesystem::path> finish(const Digest& id);

   private:
    friend class DiskCache;
    TemporaryFile file_;
    std::uint64_t max_bytes_;
  };

  [[nodiscard]] Result<Incoming> begin() const;

  /// Stores the file under `id`, evicting entries if necessary. Fails with `corrupt` if `id` is not
  /// the file's hash.
  [[nodiscard]] Result<> admit(const Digest& id, Incoming& incoming);

  /// A part of the cache's size that another file uses until this object is destroyed.
  class Room {
   public:
    explicit Room(const DiskCache& cache) : lent_(cache.lent_) {}
    Room(const Room&) = delete;
    Room& operator=(const Room&) = delete;
    ~Room() { *lent_ -= bytes_; }

   private:
    friend class DiskCache;
    std::shared_ptr<std::atomic<std::uint64_t>> lent_;  // A room may outlive the cache.
    std::uint64_t bytes_ = 0;
  };

  /// Gives the room this size, evicting entries if necessary. Fails with `too_large` if the whole
  /// cache is smaller, and with `no_space` if other rooms leave too little of it.
  [[nodiscard]] Result<> resize(Room& room, std::uint64_t bytes);

 private:
  struct Entry {
    Digest id;
    std::uint64_t size;
    std::shared_ptr<const MappedFile> mapped;  ///< null until the hash has been verified
  };
  using Entries = std::list<Entry>;  // most recently used first

  DiskCache(std::filesystem::path directory, std::uint64_t max_bytes);

  void evict_for(std::uint64_t bytes) VCP_REQUIRES(mutex_);
  void drop(Entries::iterator entry) VCP_REQUIRES(mutex_);
  void forget(Entries::iterator entry) VCP_REQUIRES(mutex_);
  void insert(Entry entry) VCP_REQUIRES(mutex_);

  DigestDirectory files_;
  std::uint64_t max_bytes_;
  Mutex mutex_;
  std::uint64_t bytes_ VCP_GUARDED_BY(mutex_) = 0;
  // The size of all rooms. It grows only under the mutex.
  std::shared_ptr<std::atomic<std::uint64_t>> lent_ =
      std::make_shared<std::atomic<std::uint64_t>>(0);
  Entries entries_ VCP_GUARDED_BY(mutex_);
  std::unordered_map<Digest, Entries::iterator> index_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::node
