// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "storage.hpp"
#include "wasi_types.hpp"

/// The nodes of a FileTree.
///
/// Two bytes of a path make a directory, whose node takes hundreds. So directories that were given
/// get their nodes only when a program looks into them, and read-only ones only while it does.
namespace vcp::wasm {

struct TreeNode;
using TreeNodePtr = std::shared_ptr<TreeNode>;
using TreeEntries = std::map<std::string, TreeNodePtr, std::less<>>;

/// A file that the program was given.
struct GivenLeaf {
  std::string_view path;
  /// The inode number of the directory at depth N is this plus N, if this is its first file.
  std::uint64_t inode_base = 0;
  TreeNodePtr node;  ///< null once a directory's `entries` have it
};

/// The given files below a directory, which are not in its `entries` yet.
struct GivenBelow {
  std::span<GivenLeaf> files = {};  ///< sorted by path
  std::size_t offset = 0;           ///< where the part of their paths below the directory begins
  std::uint64_t depth = 0;          ///< of the directory, when it was given; 0 for the root
};

/// A file, directory or link. It lives as long as it has a name or is open.
struct TreeNode {
  wasi::FileType type = wasi::FileType::regular;
  bool writable = false;
  std::uint64_t inode = 0;
  std::uint64_t links = 1;  ///< its names
  std::uint64_t accessed = 0;
  std::uint64_t modified = 0;
  std::uint64_t changed = 0;

  // Of a directory, which has either `entries` or `below`.
  TreeEntries entries = {};
  GivenBelow below = {};
  std::weak_ptr<TreeNode> parent = {};
  std::uint64_t parent_inode = 0;  ///< in place of `parent`, if that does not keep this node

  std::string target = {};                  ///< of a link
  std::string_view given = {};              ///< the content of a file that was there at first
  std::shared_ptr<StoredFile> stored = {};  ///< that of a file that the program made

  [[nodiscard]] bool is(wasi::FileType wanted) const { return type == wanted; }
  [[nodiscard]] bool has_entries() const { return !entries.empty() || !below.files.empty(); }
  [[nodiscard]] std::uint64_t size() const;
  [[nodiscard]] wasi::FileState state() const;

  /// Returns the inode number of `..`.
  [[nodiscard]] std::uint64_t inode_above() const;

  /// Fills `out` from `offset`; fewer bytes at the end of the file. Errors are the disk's.
  [[nodiscard]] Result<std::size_t> read(std::uint64_t offset, std::span<char> out) const;
};

/// Creates a node that is not in any directory, with all its times set to `now`.
[[nodiscard]] TreeNodePtr make_node(wasi::FileType type, std::uint64_t inode, std::uint64_t now);

/// Moves what is directly in a directory from `below` to `entries`, where it can be changed. Its
/// parent must have been expanded.
void expand(const TreeNodePtr& directory);

/// Returns the entry of that name, or null. Expands the directory if it is writable.
[[nodiscard]] TreeNodePtr find_entry(const TreeNodePtr& directory, std::string_view name);

/// Returns all entries of a directory, for reading.
[[nodiscard]] TreeEntries list_entries(const TreeNode& directory);

}  // namespace vcp::wasm
