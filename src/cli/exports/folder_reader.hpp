// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/files/folder_entry.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/mapped_file.hpp"

namespace vcp::cli::exports {

/// Receives the bytes of a file in parts.
using TakeBytes = std::function<Result<>(std::string_view)>;

/// Reads a stranger's folder without following links. Errors have the code `not_found` for a
/// missing file, `io` for an unreadable one, and otherwise `corrupt`. Their messages leave the path
/// to the caller. Thread-safe.
class FolderReader {
 public:
  [[nodiscard]] static Result<FolderReader> open(const std::string& path);

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] const OwnedDescriptor& root() const { return root_; }

  [[nodiscard]] Result<> stream(const std::string& file, std::uint64_t max_bytes,
                                const TakeBytes& take) const;

  [[nodiscard]] Result<std::string> load(const std::string& file, std::uint64_t max_bytes) const;

  /// Loads a file that must have this hash.
  [[nodiscard]] Result<std::string> load(const std::string& file, const Digest& hash,
                                         std::uint64_t max_bytes) const;

  /// Checks a file's hash in constant memory, and returns its size.
  [[nodiscard]] Result<std::uint64_t> check(const std::string& file, const Digest& hash,
                                            std::uint64_t max_bytes) const;

  /// Maps content that has passed `check`.
  [[nodiscard]] Result<MappedFile> map(const Digest& content) const;

  /// Returns the sorted paths of all files and links that are not among `listed`.
  [[nodiscard]] Result<std::vector<std::string>> find_others(
      const std::set<std::string>& listed) const;

 private:
  FolderReader(std::string path, OwnedDescriptor root)
      : path_(std::move(path)), root_(std::move(root)) {}

  std::string path_;
  OwnedDescriptor root_;
};

}  // namespace vcp::cli::exports
