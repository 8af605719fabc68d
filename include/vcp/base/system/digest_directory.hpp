// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "vcp/base/hash.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/file.hpp"

namespace vcp {

/// A new file that is hashed as it is written. The destructor removes it, unless it has been
/// published. Not thread-safe.
class TemporaryFile {
 public:
  /// Creates the file, accessible only to its owner. Fails if it exists.
  [[nodiscard]] static Result<TemporaryFile> create(std::filesystem::path path);

  TemporaryFile(TemporaryFile&& other) noexcept;
  TemporaryFile& operator=(TemporaryFile&&) = delete;
  ~TemporaryFile();

  /// Appends to the file. Fails with `no_space` if the disk is full.
  [[nodiscard]] Result<> append(std::string_view bytes);

  /// Returns the digest of the content. Nothing may be appended afterwards.
  [[nodiscard]] Digest finish() { return hash_.finish(); }

  [[nodiscard]] Result<> sync() { return file_.sync(); }
  [[nodiscard]] const std::filesystem::path& path() const { return path_; }
  [[nodiscard]] std::uint64_t size() const { return size_; }

 private:
  TemporaryFile(std::filesystem::path path, File file)
      : path_(std::move(path)), file_(std::move(file)) {}

  std::filesystem::path path_;  // empty after a move
  File file_;
  Sha256 hash_;
  std::uint64_t size_ = 0;
};

/// A directory of files, each named by a digest in hexadecimal. A file is written under a temporary
/// name and then renamed, so readers never see part of one. The class has no mutable state: threads
/// and processes may share the directory. Its user creates the directory.
class DigestDirectory {
 public:
  struct Layout {
    /// Whether files are spread over 256 subdirectories by their first byte: `ab/abcdef…`.
    bool is_sharded = false;
    /// Whether `publish` syncs the directory. Its caller must have synced the file.
    bool is_durable = false;
    /// The text around the random part of a temporary name. At least one must be set. The prefix
    /// may name a subdirectory, whose files are left to the user to remove.
    std::string_view temporary_prefix = {};
    std::string_view temporary_suffix = {};
  };

  struct Entry {
    Digest digest;
    std::uint64_t bytes = 0;
  };

  DigestDirectory(std::filesystem::path root, const Layout& layout)
      : root_(std::move(root)), layout_(layout) {}

  [[nodiscard]] const std::filesystem::path& root() const { return root_; }
  [[nodiscard]] std::filesystem::path path(const Digest& digest) const;

  /// Returns an unused path for a temporary file.
  [[nodiscard]] std::filesystem::path temporary_path(Random& random) const;

  /// Renames a temporary file to `digest`, replacing any file of that name.
  [[nodiscard]] Result<> publish(const std::filesystem::path& file, const Digest& digest) const;

  /// Removes a file. Does nothing if it does not exist.
  [[nodiscard]] Result<> remove(const Digest& digest) const { return remove_path(path(digest)); }

  /// Removes all temporary files, including any that are being written.
  [[nodiscard]] Result<> remove_temporary_files() const;

  /// Calls `visit` for each published file, in no particular order. The directory need not exist.
  [[nodiscard]] Result<> for_each(
      const std::function<void(const Digest&, const std::filesystem::path&)>& visit) const;

  /// Removes the least recently modified files, including temporary ones, until the others fit in
  /// `max_bytes`. Returns the published files that remain, newest first.
  [[nodiscard]] std::vector<Entry> evict(std::uint64_t max_bytes) const;

 private:
  [[nodiscard]] Result<> walk(
      const std::function<void(const std::filesystem::directory_entry&)>& visit) const;
  [[nodiscard]] std::optional<Digest> digest_of(const std::filesystem::path& file) const;
  [[nodiscard]] bool is_temporary(const std::filesystem::path& file) const;

  std::filesystem::path root_;
  Layout layout_;
};

}  // namespace vcp
