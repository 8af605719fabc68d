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
#include <utility>
#include <vector>

#include "storage.hpp"
#include "tree_node.hpp"
#include "vcp/wasm/files.hpp"
#include "wasi/types.hpp"
#include "writable_file.hpp"

namespace vcp::wasm {

/// A command's virtual file system: its input files, its output directory and its scratch space.
/// Only file contents are stored on the host's disk. Names, inode numbers, ordering and timestamps
/// are kept here, so that they are the same on every machine. Not thread-safe.
class FileTree {
 public:
  /// The data that `files` refer to must outlive the tree. `storage` is required if `output` or
  /// `scratch` is set.
  FileTree(std::span<const InputFile> files, const std::optional<OutputDirectory>& output,
           std::shared_ptr<Storage> storage, std::optional<ScratchSpace> scratch = std::nullopt);
  ~FileTree();
  FileTree(const FileTree&) = delete;
  FileTree& operator=(const FileTree&) = delete;

  [[nodiscard]] const TreeNodePtr& root() const { return root_; }

  /// Adds /dev/null, unless an input file is in its way. Call this before the program starts.
  void add_dev_null();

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

  // Operations on directory entries. Each requires a writable directory. Those that need more
  // scratch space than there is fail with `no_space` and change nothing.

  [[nodiscard]] bool has_room_for_names() const { return names_ < max_names_; }

  /// Returns true if an entry at `place` would be output, and the tree has no room for entries.
  [[nodiscard]] bool is_output_full(const Place& place) const;

  /// Creates a file, directory or link. Fails if the entry already exists.
  [[nodiscard]] Found<TreeNodePtr> make(const Place& place, wasi::FileType type);
  [[nodiscard]] wasi::Errno link(const TreeNodePtr& node, const Place& place);
  [[nodiscard]] wasi::Errno rename(const Place& from, const Place& to);
  [[nodiscard]] wasi::Errno remove(const Place& place, bool directory);

  /// Returns how many names a rename would move between the output directory and scratch space.
  [[nodiscard]] std::size_t names_changing_area(const Place& from, const Place& to) const;

  /// Fails with `too_large` if the output directory has exceeded its size limit, as it can after a
  /// link or a rename, or with `unavailable` if the machine has too little scratch space.
  [[nodiscard]] Result<> check_space() const;

  /// Returns how many of `count` bytes the scratch space allows to be written at `offset`.
  [[nodiscard]] std::uint64_t fitting(const TreeNode& file, std::uint64_t offset,
                                      std::uint64_t count) const;

  /// Returns whether the scratch space allows the file to have this size.
  [[nodiscard]] bool fits(const TreeNode& file, std::uint64_t size) const;

  // Operations on the contents of a writable file, which must fit the scratch space. They fail like
  // check_space(). Any other error comes from the disk. /dev/null accepts them, and stays empty.

  [[nodiscard]] Result<> write(TreeNode& file, std::uint64_t offset, std::string_view bytes);
  [[nodiscard]] Result<> resize(TreeNode& file, std::uint64_t size);

  /// Lets the program modify the input files in the output directory. Fails like `write`.
  [[nodiscard]] Result<> make_inputs_writable();

  /// Returns the writable regular files that remain in the output directory. Fails with `too_large`
  /// if there are too many, if they are too large when each hard link counts, or if a path is too
  /// long for a result. Any other error comes from the disk.
  [[nodiscard]] Result<OutputFiles> written();

  struct UnfinishedOutput {
    std::vector<std::pair<std::string, WritableFile*>> files;  ///< sorted by path
    std::size_t omitted = 0;
  };

  /// Returns the same files for a program that has not finished. Instead of failing, it omits those
  /// that have too long a path or exceed the limit on size.
  [[nodiscard]] UnfinishedOutput written_so_far();

  /// Returns the path of the first file in scratch space that may be a result, or "". Those in /tmp
  /// and the hidden ones, in which programs keep caches, are not.
  [[nodiscard]] std::string discarded_result() const;

 private:
  friend class TreeReader;
  friend class TreeWriter;

  void number_inputs(std::vector<InputFile> files);
  TreeNodePtr add(const TreeNodePtr& directory, std::string_view name, wasi::FileType type);
  void add_output(const std::string& path);
  void add_scratch();
  void make_writable(TreeNode& file, Area area);
  [[nodiscard]] Area area_of(const TreeNodePtr& directory) const;
  [[nodiscard]] bool is_scratch_overfull() const;
  [[nodiscard]] wasi::Errno may_remove(const Place& place, bool directory) const;
  void unlink(const Place& place);
  [[nodiscard]] wasi::Errno move_between_areas(const Place& from, const Place& to);
  [[nodiscard]] Result<> may_grow(const TreeNode& file, std::uint64_t size) const;
  [[nodiscard]] Result<> too_much_output(const TreeNode& file) const;
  [[nodiscard]] std::string path_of(const TreeNode& node) const;
  void touch(TreeNode& node) const { node.modified = node.changed = now_; }

  std::shared_ptr<FileSpace> space_;
  std::uint64_t max_output_bytes_;
  std::optional<ScratchSpace> scratch_;
  std::vector<InputLeaf> inputs_;  // sorted by path; directories hold spans into it
  TreeNodePtr root_;
  TreeNodePtr output_;  // null without an output directory
  std::uint64_t now_;
  std::uint64_t inodes_ = 0;
  std::size_t names_ = 0;
  std::size_t max_names_ = 0;
};

}  // namespace vcp::wasm
