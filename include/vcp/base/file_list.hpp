// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "vcp/base/hash.hpp"

/// Lists of a program's input and output files.
namespace vcp {

/// The maximum number of input files, and of output files, that a program can have.
inline constexpr std::size_t kMaxTaskFiles = 10'000;

struct ListedFile {
  std::string path;  ///< relative, with `/` as the separator
  std::uint64_t size = 0;
  Digest sha256;

  friend bool operator==(const ListedFile&, const ListedFile&) = default;
};

/// Returns the reason why `path` is invalid, such as "leaves its folder", or "" if it is valid. A
/// valid path is relative and uses `/` as the separator.
[[nodiscard]] std::string_view path_problem(std::string_view path);

/// Computes the hash of each file from the files' concatenated contents.
class FileHasher {
 public:
  /// Creates a hasher for `files`, whose paths and sizes must be set.
  explicit FileHasher(std::vector<ListedFile> files) : files_(std::move(files)) { end_files(); }

  /// Consumes the next bytes. Any bytes after the last file are ignored.
  void update(std::string_view bytes);

  /// Returns whether all files have been hashed.
  [[nodiscard]] bool done() const { return next_ == files_.size(); }

  /// Returns the files with their hashes. Requires done().
  [[nodiscard]] std::vector<ListedFile> take() { return std::move(files_); }

 private:
  void end_files();

  std::vector<ListedFile> files_;
  std::size_t next_ = 0;      // index of the file being hashed
  std::uint64_t hashed_ = 0;  // bytes of that file hashed so far
  Sha256 hash_;
};

/// Renders files, which must be sorted by path, as `[{"path", "sha256", "size"}]`. The SHA-256 of
/// this text identifies the set of files. The text is canonical JSON (RFC 8785).
[[nodiscard]] std::string to_json(std::span<const ListedFile> files);

}  // namespace vcp
