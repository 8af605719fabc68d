// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <span>
#include <string>
#include <string_view>

#include "vcp/base/result.hpp"

namespace vcp {

/// An open file, closed by the destructor and not inherited by child processes. Every
/// error names the path and the reason given by the operating system; a full disk or quota
/// is `no_space`. Different parts of a file can be read and written at the same time.
class File {
 public:
  /// Opens a file with the `flags` of open(2). A new file is accessible only to its owner.
  [[nodiscard]] static Result<File> open(const std::filesystem::path& path, int flags);

  File(File&& other) noexcept;
  File& operator=(File&& other) noexcept;
  ~File();

  /// Writes all bytes at the file's current position.
  [[nodiscard]] Result<> write(std::string_view bytes);

  /// Writes all bytes at `offset`.
  [[nodiscard]] Result<> write_at(std::uint64_t offset, std::string_view bytes);

  /// Writes all parts consecutively at `offset`, with a single system call if possible.
  [[nodiscard]] Result<> write_at(std::uint64_t offset, std::span<const std::string_view> parts);

  /// Reads `length` bytes at `offset`, or fewer if the file ends first.
  [[nodiscard]] Result<std::string> read_at(std::uint64_t offset, std::size_t length) const;

  /// Fills `out` from `offset`. Fails with `corrupt` if the file ends first.
  [[nodiscard]] Result<> read_at(std::uint64_t offset, std::span<char> out) const;

  [[nodiscard]] Result<std::uint64_t> size() const;

  /// Frees the disk space of `length` bytes at `offset`. Not all file systems can do that.
  [[nodiscard]] Result<> punch_hole(std::uint64_t offset, std::uint64_t length);

  /// Returns once the contents are on disk.
  [[nodiscard]] Result<> sync();

  /// Tries to acquire the file's advisory lock. Returns false if the lock is held elsewhere.
  [[nodiscard]] Result<bool> lock();

 private:
  File(std::filesystem::path path, int descriptor);

  [[nodiscard]] Result<std::size_t> read_up_to(std::uint64_t offset, std::span<char> out) const;

  std::filesystem::path path_;
  int descriptor_ = -1;
};

/// Creates the directory and its missing parents, accessible only to their owner.
[[nodiscard]] Result<> make_directory(const std::filesystem::path& path);

/// Syncs the directory's entries to disk.
[[nodiscard]] Result<> sync_directory(const std::filesystem::path& path);

/// Renames a file or directory, replacing an existing file.
[[nodiscard]] Result<> rename_path(const std::filesystem::path& from,
                                   const std::filesystem::path& to);

/// Calls rename_path() and syncs the new name to disk.
[[nodiscard]] Result<> rename_durably(const std::filesystem::path& from,
                                      const std::filesystem::path& to);

/// Returns the first line of a small file, such as a token file, or "" if the file does not exist.
[[nodiscard]] Result<std::string> first_line(const std::filesystem::path& path);

/// Replaces the file's content atomically and durably. Only the owner can access the file.
[[nodiscard]] Result<> replace_file(const std::filesystem::path& path, std::string_view bytes);

/// Removes a file, or a directory and its contents. Does nothing if the path does not exist.
[[nodiscard]] Result<> remove_path(const std::filesystem::path& path);

}  // namespace vcp
