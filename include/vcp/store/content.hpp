// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "vcp/base/hash.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/digest_directory.hpp"
#include "vcp/base/system/file.hpp"

namespace vcp::store {

class LocalCopies;

/// Remote storage for content, such as a database or an object store. It keeps new content durably
/// and supplies content that is missing from the local disk. Thread-safe.
class ContentOrigin {
 public:
  using Sink = std::function<Result<>(std::string_view part)>;

  virtual ~ContentOrigin() = default;

  /// Returns a name for messages.
  [[nodiscard]] virtual std::string name() const = 0;

  /// Stores the whole file durably. May skip the upload if the content already exists.
  [[nodiscard]] virtual Result<> put(const Digest& digest, const File& file) = 0;

  /// Passes the content to `sink`, part by part. Fails with `not_found` if there is none.
  [[nodiscard]] virtual Result<> get(const Digest& digest, const Sink& sink) = 0;

  /// Removes the content. Does nothing if it does not exist.
  [[nodiscard]] virtual Result<> remove(const Digest& digest) = 0;

  [[nodiscard]] virtual Result<> for_each(const std::function<void(const Digest&)>& visit) = 0;
};

/// Calls `visit` for each content file in a ContentStore's directory, which need not exist. Does
/// not modify the directory.
[[nodiscard]] Result<> for_each_content_file(
    const std::filesystem::path& directory,
    const std::function<void(const Digest&, const std::filesystem::path& file)>& visit);

/// A content-addressed store for large data, with one file per SHA-256: `DIR/ab/abcdef…`. A file is
/// complete and synced before anything may refer to it. Calls block on disk I/O, so make them from
/// the compute pool. Thread-safe if `random` is.
class ContentStore {
 public:
  /// Creates the directory if necessary and removes the leftovers of unfinished writes. If `origin`
  /// is given, new content is stored there before it is published locally, and missing content is
  /// fetched from there when it is read. `origin` must outlive the store. If it has all
  /// the content, `cache_bytes` may limit the local files, apart from those in use.
  [[nodiscard]] static Result<ContentStore> open(const std::filesystem::path& directory,
                                                 Random& random, ContentOrigin* origin = nullptr,
                                                 std::optional<std::uint64_t> cache_bytes = {});

  /// Keeps a local file in the cache while it exists. May outlive the store.
  using Kept = std::shared_ptr<const void>;

  /// Writes new content to a temporary file, hashing it along the way. The file is deleted unless
  /// `finish` is called. Not thread-safe. Fails with `no_space` if the disk is full.
  class Writer {
   public:
    [[nodiscard]] Result<> append(std::string_view bytes);
    [[nodiscard]] std::uint64_t size() const;

    /// Returns the digest of the content. Nothing may be appended afterwards.
    [[nodiscard]] Digest digest();

    /// Syncs the file and renames it to its digest. The writer cannot be used afterwards. An
    /// existing file with the same digest is replaced, which also repairs it if it was damaged.
    [[nodiscard]] Result<Digest> finish();

   private:
    friend class ContentStore;
    Writer(const ContentStore& store, TemporaryFile file);

    std::shared_ptr<const ContentStore> store_;  // a copy, since the original may be moved
    std::unique_ptr<TemporaryFile> file_;        // null after `finish`
    std::optional<Digest> digest_;
  };

  [[nodiscard]] Result<Writer> create();

  /// Stores `bytes` by calling `create`, `append` and `finish`.
  [[nodiscard]] Result<Digest> put(std::string_view bytes);

  [[nodiscard]] const std::filesystem::path& directory() const { return files_.root(); }

  /// Returns a new temporary path, for libraries that write their own files. The next `open`
  /// deletes the file unless it has been passed to `adopt`.
  [[nodiscard]] std::filesystem::path new_path() const { return files_.temporary_path(*random_); }

  /// Moves a complete, synced file from a `new_path` into the store, and returns its digest.
  [[nodiscard]] Result<Digest> adopt(const std::filesystem::path& file);
  [[nodiscard]] Result<Digest> adopt(const std::filesystem::path& file, const Digest& digest) const;

  /// Fetches the content if it is not on the local disk, and keeps it there.
  [[nodiscard]] Result<Kept> keep(const Digest& digest) const;

  /// Like `keep`, but replaces a damaged copy if there is an origin, for which it reads the whole
  /// file. Call it before using content in a way that does not verify its digest.
  [[nodiscard]] Result<Kept> keep_intact(const Digest& digest) const;

  /// Like `keep`, but never blocks. Returns nothing if there is a cache and it lacks the content.
  [[nodiscard]] std::optional<Kept> keep_if_at_hand(const Digest& digest) const;

  /// Returns the local path for `digest`. Does not fetch the content; call `keep` first to do that.
  [[nodiscard]] std::filesystem::path path(const Digest& digest) const {
    return files_.path(digest);
  }

  /// Reads the whole content, and calls `replace_copy` if it is damaged. Fails with `not_found`.
  [[nodiscard]] Result<std::string> read(const Digest& digest) const;

  /// Reads up to `length` bytes starting at `offset`, without verifying the digest.
  [[nodiscard]] Result<std::string> read(const Digest& digest, std::uint64_t offset,
                                         std::size_t length) const;

  [[nodiscard]] Result<std::uint64_t> size(const Digest& digest) const;

  /// Calls `visit`, in no particular order, for all content that exists throughout the call.
  [[nodiscard]] Result<> for_each(const std::function<void(const Digest&)>& visit) const;

  /// Removes the content. Does nothing if it does not exist.
  [[nodiscard]] Result<> remove(const Digest& digest);

  /// Removes a damaged local file, so that the next read fetches it again. Returns false if there
  /// is no origin.
  bool discard_copy(const Digest& digest) const;

  /// Fetches a damaged local file again. Fails with `corrupt` if there is no origin. If there is a
  /// cache, it leaves the fetching to the next `keep`, and fails with `unavailable`.
  [[nodiscard]] Result<> replace_copy(const Digest& digest) const;

  /// Brings the cache within its limit, which files in use may have exceeded.
  void trim_cache() const;

 private:
  ContentStore(std::filesystem::path directory, Random& random, ContentOrigin* origin);

  [[nodiscard]] Kept keep_in_cache(const Digest& digest) const;
  [[nodiscard]] Result<> publish(const std::filesystem::path& file, const Digest& digest) const;
  [[nodiscard]] Result<File> open_file(const Digest& digest) const;
  [[nodiscard]] Result<> fetch(const Digest& digest) const;
  [[nodiscard]] Result<> remove_copy(const Digest& digest) const;

  DigestDirectory files_;
  Random* random_;
  ContentOrigin* origin_;
  std::shared_ptr<LocalCopies> cache_;  // null without a limit
};

}  // namespace vcp::store
