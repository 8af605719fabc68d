// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "ancestry.hpp"
#include "wasi/types.hpp"
#include "writable_file.hpp"

/// The nodes of a FileTree.
///
/// A directory costs two bytes in a path, but hundreds as a node. Nodes for input directories are
/// therefore created lazily, and those for read-only directories exist only while they are in use.
namespace vcp::wasm {

struct TreeNode;
using TreeNodePtr = std::shared_ptr<TreeNode>;
using TreeEntries = std::map<std::string, TreeNodePtr, std::less<>>;

/// An input file.
struct InputLeaf {
  std::string_view path;
  /// If this is the first file under its ancestor at depth N, that ancestor's inode is this plus N.
  std::uint64_t inode_base = 0;
  TreeNodePtr node;  ///< null after it has been moved to a directory's `entries`
};

/// The input files under a directory that have not been moved to its `entries` yet.
struct InputSubtree {
  std::span<InputLeaf> files = {};  ///< sorted by path
  std::size_t offset = 0;           ///< length of the directory's prefix in their paths
  std::uint64_t depth = 0;          ///< the directory's original depth; 0 for the root
};

/// A file, directory, link or /dev/null. It lives as long as it has a name or is open.
struct TreeNode {
  wasi::FileType type = wasi::FileType::regular;
  bool writable = false;
  std::uint64_t inode = 0;
  std::uint64_t links = 1;  ///< number of hard links
  std::uint64_t accessed = 0;
  std::uint64_t modified = 0;
  std::uint64_t changed = 0;

  // Directories only. A directory uses either `entries` or `below`.
  TreeEntries entries = {};
  InputSubtree below = {};
  std::weak_ptr<TreeNode> parent = {};  ///< set by set_parent(), which keeps `ancestry` in step
  Ancestry ancestry = {};
  std::uint64_t parent_inode = 0;  ///< replaces `parent` if the parent does not own this node

  std::string target = {};                    ///< the target of a symlink
  std::string_view given = {};                ///< the contents of a read-only input file
  std::unique_ptr<WritableFile> stored = {};  ///< the contents of a writable file

  [[nodiscard]] bool is(wasi::FileType wanted) const { return type == wanted; }
  [[nodiscard]] bool has_entries() const { return !entries.empty() || !below.files.empty(); }
  [[nodiscard]] std::uint64_t size() const;
  [[nodiscard]] wasi::FileStat state() const;

  /// Returns the inode number of `..`.
  [[nodiscard]] std::uint64_t dotdot_inode() const;

  /// Reads from `offset` into `out`. Returns the number of bytes read, which is short at EOF. Fails
  /// only on disk errors.
  [[nodiscard]] Result<std::size_t> read(std::uint64_t offset, std::span<char> out) const;

  /// Returns up to `count` bytes from `offset` on, as far as they are still those of an input file.
  [[nodiscard]] std::string_view input_at(std::uint64_t offset, std::size_t count) const;
};

/// Creates a node that is not in any directory, with all its times set to `now`.
[[nodiscard]] TreeNodePtr make_node(wasi::FileType type, std::uint64_t inode, std::uint64_t now);

/// Makes `parent` the parent of a directory. Leaves the entries of both unchanged.
void set_parent(TreeNode& directory, const TreeNodePtr& parent);

/// Moves a directory's immediate children from `below` to `entries`, where they can be modified.
/// The directory's parent must already have been expanded.
void expand(const TreeNodePtr& directory);

/// Returns the entry called `name`, or null. Expands the directory if it is writable.
[[nodiscard]] TreeNodePtr find_entry(const TreeNodePtr& directory, std::string_view name);

/// Calls `visit` with the name and node of each entry, in the order of the names, until it returns
/// false. Does no work for the remaining entries, and does not expand the directory.
void for_each_entry(const TreeNode& directory,
                    const std::function<bool(std::string_view, const TreeNodePtr&)>& visit);

}  // namespace vcp::wasm
