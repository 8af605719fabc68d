// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "run/storage.hpp"
#include "tree_node.hpp"
#include "vcp/wasm/files.hpp"
#include "wasi/types.hpp"

namespace vcp::wasm {

/// A command's virtual file system: its input files and one writable directory. Only file contents
/// are stored on the host's disk. Names, inode numbers, ordering and timestamps are kept here, so
/// that they are the same on every machine. Not thread-safe.
class FileTree {
 public:
  /// The data that `files` refer to must outlive the tree. `storage` is required if `output` is
  /// set.
  FileTree(std::span<const InputFile> files, const std::optional<OutputDirectory>& output,
           std::shared_ptr<Storage> storage);
  ~FileTree();
  FileTree(const FileTree&) = delete;
  FileTree& operator=(const FileTree&) = delete;

  [[nodiscard]] const TreeNodePtr& root() const { return root_; }

  /// Sets the timestamp for subsequent changes, in nanoseconds since 1970.
  void set_time(std::uint64_t now) { now_ = now; }
  [[nodiscard]] std::uint64_t time() const { return now_; }

  /// The result of resolving a path.
  struct Place {
    TreeNodePtr directory = {};  ///< the parent directory; null if the path ends in `.` or `..`
    std::string name = {};
    TreeNodePtr node = {};  ///< null if the entry does not exist
    bool slash = false;     ///< the path has a trailing slash, so it must name a directory
  };

  /// How to treat a symlink at the end of a path.
  enum class LastLink : std::uint8_t {
    follow,
    keep,    ///< follow it only if there is a trailing slash; for lookups
    change,  ///< never follow it; for creating, renaming and removing entries
  };

  template <class T>
  using Found = std::expected<T, wasi::Errno>;

  /// Resolves `path` relative to the directory `from`, without going above it. All intermediate
  /// directories must exist, but the last component need not.
  [[nodiscard]] static Found<Place> find(const TreeNodePtr& from, std::string_view path,
                                         LastLink last_link);

  // Operations on directory entries. Each requires a writable directory.

  /// Returns true if the tree has reached its limit on entries.
  [[nodiscard]] bool is_full() const { return output_ != nullptr && names_ >= max_names_; }

  /// Creates a file, directory or link. Fails if the entry already exists.
  [[nodiscard]] Found<TreeNodePtr> make(const Place& place, wasi::FileType type);
  [[nodiscard]] wasi::Errno link(const TreeNodePtr& node, const Place& place);
  [[nodiscard]] wasi::Errno rename(const Place& from, const Place& to);
  [[nodiscard]] wasi::Errno remove(const Place& place, bool directory);

  // Operations on the contents of a writable file. They fail with `too_large` if the output
  // directory would exceed its size limit. Any other error comes from the disk.

  [[nodiscard]] Result<> write(TreeNode& file, std::uint64_t offset, std::string_view bytes);
  [[nodiscard]] Result<> resize(TreeNode& file, std::uint64_t size);

  /// Copies the input files in the output directory to storage, so that the program can modify
  /// them. Fails like `write`.
  [[nodiscard]] Result<> make_inputs_writable();

  /// Returns the writable regular files that remain in the output directory. Fails with `too_large`
  /// if there are too many, or if a path is too long for a result.
  [[nodiscard]] Result<OutputFiles> written() const;

 private:
  void number_inputs(std::vector<InputFile> files);
  TreeNodePtr add(const TreeNodePtr& directory, std::string_view name, wasi::FileType type);
  [[nodiscard]] Result<> may_grow(const TreeNode& file, std::uint64_t size) const;
  [[nodiscard]] std::string path_of(const TreeNode& node) const;
  void touch(TreeNode& node) const { node.modified = node.changed = now_; }

  std::shared_ptr<Storage> storage_;
  std::uint64_t max_bytes_;
  std::vector<InputLeaf> inputs_;  // sorted by path; directories hold spans into it
  TreeNodePtr root_;
  TreeNodePtr output_;  // null if nothing may be written
  std::uint64_t now_;
  std::uint64_t inodes_ = 0;
  std::size_t names_ = 0;
  std::size_t max_names_ = 0;
};

}  // namespace vcp::wasm
