// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "types.hpp"

namespace vcp::wasm {

class SharedFile;
struct TreeNode;

/// A standard stream: 0 for input, 1 for output, 2 for the log.
struct Stream {
  int number;
};

/// The file or directory behind a descriptor: either on the host or in the program's FileTree.
using Location = std::variant<std::shared_ptr<const SharedFile>, std::shared_ptr<TreeNode>>;

/// An open regular file.
struct OpenFile {
  Location location;
  std::uint64_t rights = wasi::kRightsToReadFile;
  std::uint64_t position = 0;  ///< the file offset for fd_read and fd_write
  std::uint16_t flags = 0;     ///< `fdflags`
};

/// An open directory, under which the program may resolve paths.
struct OpenDirectory {
  Location location;
  std::string name = {};  ///< the path that the program sees, if preopened; otherwise empty
  std::uint64_t rights = wasi::kRightsToReadDirectory;
  /// The inheritable rights. wasi-libc requests only these, so they include writing: opening a file
  /// for writing then fails immediately, rather than at each write.
  std::uint64_t inheritable_rights =
      wasi::kRightsToReadDirectory | wasi::kRightsToReadFile | wasi::kRightWrite;
  std::string listing = {};  ///< the entries, encoded as fd_readdir returns them
};

/// An entry in the program's descriptor table; std::monostate if the descriptor is closed.
using ProgramDescriptor = std::variant<std::monostate, Stream, OpenFile, OpenDirectory>;

/// Maps host inodes to numbers assigned in the order in which the program encounters the files. The
/// same file always gets the same number, and the numbers reveal nothing about the host.
class FileNumbers {
 public:
  /// Returns the file's number, or 0 (unknown) for a new file once the table is full.
  std::uint64_t of(std::uint64_t device, std::uint64_t inode);

 private:
  static constexpr std::size_t kMaxNumbers = std::size_t{1} << 20;

  std::map<std::pair<std::uint64_t, std::uint64_t>, std::uint64_t> numbers_;
};

}  // namespace vcp::wasm
