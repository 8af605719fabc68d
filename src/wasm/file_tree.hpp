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

#include "storage.hpp"
#include "tree_node.hpp"
#include "vcp/wasm/files.hpp"
#include "wasi_types.hpp"

namespace vcp::wasm {

/// The files of a command: those that it was given, and one directory that it may change. Only
/// contents are on this machine's disk; names, numbers, order and times are ours, so that they are
/// the same everywhere. One thread.
class FileTree {
 public:
  /// What `files` refer to must outlive it. An `output` needs its `storage`.
  FileTree(std::span<const InputFile> files, const std::optional<OutputDirectory>& output,
           std::shared_ptr<Storage> storage);
  ~FileTree();
  FileTree(const FileTree&) = delete;
  FileTree& operator=(const FileTree&) = delete;

  [[nodiscard]] const TreeNodePtr& root() const { return root_; }

  /// The time that changes get, in nanoseconds since 1970.
  void set_time(std::uint64_t now) { now_ = now; }
  [[nodiscard]] std::uint64_t time() const { return now_; }

  /// Where a path leads.
  struct Place {
    TreeNodePtr directory = {};  ///< in which the name stands; null if the path ends without one
    std::string name = {};
    TreeNodePtr node = {};  ///< null if there is nothing of that name
    bool slash = false;     ///< it ends with one, so only a directory will do
  };

  /// What becomes of a link at the end of a path.
  enum class LastLink : std::uint8_t {
    follow,
    keep,    ///< unless a slash follows it: for whoever looks at what is there
    change,  ///< always: for whoever changes names
  };

  template <class T>
  using Found = std::expected<T, wasi::Errno>;

  /// Follows `path` from a directory and never above it. The directories on the way exist; whether
  /// the last name does is for the caller.
  [[nodiscard]] static Found<Place> find(const TreeNodePtr& from, std::string_view path,
                                         LastLink last_link);

  // Changes of names; each needs a directory that the program may write to.

  /// Whether it has as many names as it may.
  [[nodiscard]] bool is_full() const { return output_ != nullptr && names_ >= most_names_; }

  /// A new file, directory or link, where there is nothing yet.
  [[nodiscard]] Found<TreeNodePtr> make(const Place& place, wasi::FileType type);
  [[nodiscard]] wasi::Errno link(const TreeNodePtr& node, const Place& place);
  [[nodiscard]] wasi::Errno rename(const Place& from, const Place& to);
  [[nodiscard]] wasi::Errno remove(const Place& place, bool directory);

  // Changes of a writable file's content: `too_large` if its directory would have more bytes than
  // it may; other errors are the disk's.

  [[nodiscard]] Result<> write(TreeNode& file, std::uint64_t offset, std::string_view bytes);
  [[nodiscard]] Result<> resize(TreeNode& file, std::uint64_t size);

  /// Makes the files that were given in its directory the program's own, which it may change.
  /// Errors as for `write`.
  [[nodiscard]] Result<> take_over();

  /// The regular files that the program made and left in its directory; `too_large` if a path is
  /// too long for a result.
  [[nodiscard]] Result<OutputFiles> written() const;

 private:
  void number_given(std::vector<InputFile> files);
  TreeNodePtr add(const TreeNodePtr& directory, std::string_view name, wasi::FileType type);
  [[nodiscard]] Result<> may_grow(const TreeNode& file, std::uint64_t size) const;
  [[nodiscard]] std::string path_of(const TreeNode& node) const;
  void touch(TreeNode& node) const { node.modified = node.changed = now_; }

  std::shared_ptr<Storage> storage_;
  std::uint64_t most_bytes_;
  std::vector<GivenLeaf> given_;  // sorted by path; directories refer to parts of it
  TreeNodePtr root_;
  TreeNodePtr output_;  // null if nothing may be written
  std::uint64_t now_;
  std::uint64_t inodes_ = 0;
  std::size_t names_ = 0;
  std::size_t most_names_ = 0;
};

}  // namespace vcp::wasm
