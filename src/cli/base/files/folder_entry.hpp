// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "base/signal_callback.hpp"
#include "vcp/base/hash.hpp"

/// File access that never follows symbolic links, even if one appears during the operation. After a
/// failure, `errno` holds the reason.
namespace vcp::cli {

/// Owns a file descriptor, or -1.
class OwnedDescriptor {
 public:
  explicit OwnedDescriptor(int descriptor = -1) : descriptor_(descriptor) {}
  OwnedDescriptor(OwnedDescriptor&& other) noexcept
      : descriptor_(std::exchange(other.descriptor_, -1)) {}
  OwnedDescriptor& operator=(OwnedDescriptor&& other) noexcept {
    std::swap(descriptor_, other.descriptor_);
    return *this;
  }
  ~OwnedDescriptor() {
    if (descriptor_ >= 0) ::close(descriptor_);
  }

  [[nodiscard]] int get() const { return descriptor_; }
  explicit operator bool() const { return descriptor_ >= 0; }

 private:
  int descriptor_;
};

/// Opens a folder that the user named, which may therefore be a link.
[[nodiscard]] OwnedDescriptor open_named_folder(const std::string& path);

/// Locks a folder until its descriptor is closed. Returns false only if another process still holds
/// the lock after `timeout`; a file system that cannot lock folders is not an error.
bool lock_folder(const OwnedDescriptor& folder,
                 std::optional<std::chrono::milliseconds> timeout = {});

/// A name in an open folder. The entry need not exist.
struct FolderEntry {
  OwnedDescriptor folder;
  std::string name;

  /// Walks from `root` to the last component of a relative path. If a component on the way is not a
  /// folder, calls `make_folder` with its entry and path, and fails unless that returns true.
  [[nodiscard]] static std::optional<FolderEntry> find(
      const OwnedDescriptor& root, const std::string& path,
      const std::function<bool(const FolderEntry&, const std::string&)>& make_folder = {});

  /// Returns the entry of the containing folder, without walking from the root again.
  [[nodiscard]] std::optional<FolderEntry> parent(std::string folder_name) const;

  [[nodiscard]] std::optional<struct stat> status() const;

  /// Passes the content of a regular file to `take` in chunks, until `take` returns false. Returns
  /// whether the whole file was read.
  [[nodiscard]] bool read(const std::function<bool(std::string_view)>& take) const;

  /// Returns the hash of the content, or nullopt if this is not a readable regular file.
  [[nodiscard]] std::optional<Digest> content() const;

  [[nodiscard]] bool remove_file() const;
  [[nodiscard]] bool remove_empty_folder() const;

  /// Renames the entry to NAME.kept, or NAME.kept-2 and so on, and returns the new name.
  [[nodiscard]] std::optional<std::string> set_aside() const;
};

/// A file that is written under a temporary name and then atomically replaces an entry. The
/// temporary file is removed unless replace() succeeds.
class ReplacingFile {
 public:
  explicit ReplacingFile(FolderEntry entry) : entry_(std::move(entry)) {}
  ~ReplacingFile();
  ReplacingFile(const ReplacingFile&) = delete;
  ReplacingFile& operator=(const ReplacingFile&) = delete;

  [[nodiscard]] const FolderEntry& entry() const { return entry_; }

  [[nodiscard]] static bool is_temporary_name(std::string_view name);

  /// Creates the file, with the mode and owner of the regular file that it will replace.
  [[nodiscard]] bool create();

  /// Appends to the file. May also be called after replace().
  [[nodiscard]] bool write(std::string_view bytes);

  /// Syncs many files at once if their file system can, so that replace() need not sync each.
  static void sync_together(std::span<ReplacingFile* const> files);

  /// Syncs the file and renames it to the entry's name.
  [[nodiscard]] bool replace();

 private:
  FolderEntry entry_;
  OwnedDescriptor file_;
  std::string temporary_;
  bool is_synced_ = false;
  std::optional<SignalCallback> cleanup_;
};

}  // namespace vcp::cli
