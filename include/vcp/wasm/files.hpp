// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "vcp/base/result.hpp"

namespace vcp::wasm {

/// A file under `/` that a command can read. Large contents should be memory-mapped.
struct InputFile {
  std::string_view path;  ///< must be valid according to path_problem()
  std::string_view bytes;
};

/// A directory that a command can write to. The files stay on disk as long as the outcome exists.
struct OutputDirectory {
  std::string path = "out";       ///< relative to `/`; if empty, the root itself is writable
  std::filesystem::path storage;  ///< host directory that holds the files' contents
  std::uint64_t bytes = 0;        ///< limit on the total size of all files
  bool inputs_writable = false;   ///< whether the program can modify input files under `path`
};

/// Room for files outside the output directory. With it, `/tmp` exists, and a command can change
/// the whole file system, input files included. These changes are discarded when the call ends.
struct ScratchSpace {
  std::filesystem::path storage;  ///< used as in OutputDirectory, if there is no output directory
  std::uint64_t bytes = 0;        ///< beyond this size, the program gets ENOSPC
  /// The most that this machine provides. A call that needs more ends as `handed_back`, because an
  /// early ENOSPC would make the result depend on the machine.
  std::uint64_t available_bytes = UINT64_MAX;
};

class StoredFile;

/// The regular files that a command left in its output directory, sorted
/// by path. Links and empty directories do not count. Thread-safe.
class OutputFiles {
 public:
  struct File {
    std::string path;
    std::shared_ptr<const StoredFile> content;
  };
  explicit OutputFiles(std::vector<File> files) : files_(std::move(files)) {}

  [[nodiscard]] std::size_t count() const { return files_.size(); }
  [[nodiscard]] const std::string& path(std::size_t index) const { return files_[index].path; }
  [[nodiscard]] std::uint64_t size(std::size_t index) const;

  /// Reads from `offset` into `out`. Returns the number of bytes read, which is short at EOF.
  [[nodiscard]] Result<std::size_t> read(std::size_t index, std::uint64_t offset,
                                         std::span<char> out) const;

 private:
  std::vector<File> files_;
};

}  // namespace vcp::wasm
