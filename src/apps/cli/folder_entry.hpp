// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/stat.h>
#include <unistd.h>

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "cli/at_signal.hpp"
#include "vcp/base/hash.hpp"

/// Access to files that never follows a link, even if one appears while it is in progress. After a
/// failure, `errno` has the reason.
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

/// A name in an open folder. There need not be anything of that name.
struct FolderEntry {
  OwnedDescriptor folder;
  std::string name;

  /// Walks from `root` to the last name of a relative path. `make_folder` is called with each entry
  /// on the way that is no folder, and its path; the walk ends unless it returns true.
  [[nodiscard]] static std::optional<FolderEntry> find(
      const OwnedDescriptor& root, const std::string& path,
      const std::function<bool(const FolderEntry&, const std::string&)>& make_folder = {});

  /// Returns the entry of the folder that has this one, without a new walk from the root.
  [[nodiscard]] std::optional<FolderEntry> parent(std::string folder_name) const;

  [[nodiscard]] std::optional<struct stat> status() const;

  /// Passes the content of a regular file to `take` in parts, for as long as that returns true.
  /// Returns whether all of it was taken.
  [[nodiscard]] bool read(const std::function<bool(std::string_view)>& take) const;

  /// Returns the hash of a regular file that can be read.
  [[nodiscard]] std::optional<Digest> content() const;

  [[nodiscard]] bool remove_file() const;
  [[nodiscard]] bool remove_empty_folder() const;

  /// Renames the entry to NAME.kept, or NAME.kept-2 and so on, and returns the new name.
  [[nodiscard]] std::optional<std::string> set_aside() const;
};

/// A file that is written under a temporary name, and then replaces an entry at once. It is removed
/// if that does not happen.
class ReplacingFile {
 public:
  explicit ReplacingFile(FolderEntry entry) : entry_(std::move(entry)) {}
  ~ReplacingFile();
  ReplacingFile(const ReplacingFile&) = delete;
  ReplacingFile& operator=(const ReplacingFile&) = delete;

  [[nodiscard]] const FolderEntry& entry() const { return entry_; }

  /// Creates the file, with the mode and owner of the regular file that it will replace.
  [[nodiscard]] bool create();

  /// Appends to the file, also after replace().
  [[nodiscard]] bool write(std::string_view bytes);

  /// Gives the file the entry's name.
  [[nodiscard]] bool replace();

 private:
  FolderEntry entry_;
  OwnedDescriptor file_;
  std::string temporary_;
  std::optional<AtSignal> tidy_;
};

}  // namespace vcp::cli
