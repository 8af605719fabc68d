// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <list>
#include <memory>
#include <mutex>
#include <string_view>
#include <unordered_map>

#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"

namespace vcp::node {

/// A memory-mapped cache file. It remains readable after the cache has evicted it.
class CachedFile {
 public:
  [[nodiscard]] static Result<std::shared_ptr<const CachedFile>> map(
      const std::filesystem::path& path);
  ~CachedFile();
  CachedFile(const CachedFile&) = delete;
  CachedFile& operator=(const CachedFile&) = delete;

  [[nodiscard]] std::string_view bytes() const { return bytes_; }

 private:
  explicit CachedFile(std::string_view bytes) : bytes_(bytes) {}

  std::string_view bytes_;
};

/// A content-addressed disk cache with a size limit and LRU eviction. Files left by an earlier
/// process are verified against their hash before first use. Thread-safe.
class DiskCache {
 public:
  /// Opens the cache in `directory`, creating the directory if necessary. Keeps the existing
  /// entries and removes partially written files.
  [[nodiscard]] static Result<std::unique_ptr<DiskCache>> open(std::filesystem::path directory,
                                                               std::uint64_t max_bytes);

  /// Returns the content, or null if it is not cached.
  [[nodiscard]] std::shared_ptr<const CachedFile> find(const Digest& id);

  /// A file that is being written to the cache. It is deleted unless it is passed to admit().
  class Incoming {
   public:
    Incoming(std::filesystem::path path, int file, std::uint64_t max_bytes);
    ~Incoming();
    Incoming(const Incoming&) = delete;
    Incoming& operator=(const Incoming&) = delete;

    /// Appends to the file. Fails with `too_large` if the file exceeds the size of the whole cache.
    [[nodiscard]] Result<> append(std::string_view bytes);

   private:
    friend class DiskCache;
    std::filesystem::path path_;
    int file_;
    std::uint64_t max_bytes_;
    Sha256 hash_;
    std::uint64_t size_ = 0;
  };

  [[nodiscard]] Result<std::unique_ptr<Incoming>> begin(const Digest& id);

  /// Stores the file under `id`, evicting entries if necessary. Fails with `corrupt` if `id` is not
  /// the file's hash.
  [[nodiscard]] Result<> admit(const Digest& id, Incoming& incoming);

 private:
  struct Entry {
    Digest id;
    std::uint64_t size;
    std::shared_ptr<const CachedFile> mapped;  ///< null until the hash has been verified
  };
  using Entries = std::list<Entry>;  // most recently used first

  DiskCache(std::filesystem::path directory, std::uint64_t max_bytes)
      : directory_(std::move(directory)), max_bytes_(max_bytes) {}

  void load_existing();
  void drop(Entries::iterator entry);
  void forget(Entries::iterator entry);
  void make_room(std::uint64_t bytes);
  void insert(Entry entry);
  [[nodiscard]] std::filesystem::path path_of(const Digest& id) const;

  std::filesystem::path directory_;
  std::uint64_t max_bytes_;
  std::mutex mutex_;
  std::uint64_t bytes_ = 0;
  std::uint64_t incoming_ = 0;  // counter for the names of temporary files
  Entries entries_;
  std::unordered_map<Digest, Entries::iterator> index_;
};

}  // namespace vcp::node
