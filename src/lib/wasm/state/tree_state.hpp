// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "fields.hpp"
#include "files/file_tree.hpp"
#include "state_file.hpp"

/// A FileTree in a state. The nodes are listed breadth first, with every writable directory
/// expanded, so that the encoding does not show which ones the program has entered. A node is its
/// inode number, followed the first time by its attributes. The contents of read-only input
/// directories cannot change, and are not listed.
namespace vcp::wasm {

class TreeWriter {
 public:
  /// Writes all nodes that have a name.
  TreeWriter(FileTree& tree, FieldWriter& out);

  /// Writes the node behind a descriptor, which may have been deleted.
  void write_open(const TreeNodePtr& node);

  /// Ends the tree after the last open node. Returns the writable files, in order.
  [[nodiscard]] std::vector<WritableFile*> finish();

 private:
  void write_node(const TreeNodePtr& node);
  [[nodiscard]] std::string_view input_path(const TreeNodePtr& node) const;

  FileTree& tree_;
  FieldWriter& out_;
  std::set<const TreeNode*> written_;
  std::deque<TreeNodePtr> directories_;  // those whose entries are still to come
  std::vector<WritableFile*> files_;
};

/// Turns the tree that a call begins with into the one of an untrusted state. It recomputes what
/// follows from the names and sizes, such as links and used space, and accepts only shapes that a
/// program could have made. After a fault in the reader, the tree may only be destroyed.
class TreeReader {
 public:
  /// Reads all nodes that have a name. `parts` are those of the writable files.
  TreeReader(FileTree& tree, FieldReader& in, std::span<const StatePart> parts);

  /// Reads the node behind a descriptor. Returns null after a fault.
  [[nodiscard]] TreeNodePtr read_open();

  /// Ends the tree after the last open node. Returns the writable files, in order, which have their
  /// sizes but still lack their leaves.
  [[nodiscard]] std::vector<WritableFile*> finish();

 private:
  /// A node that the tree began with, and that a state cannot describe by itself.
  struct Original {
    TreeNodePtr node;
    std::string_view bytes;  ///< the contents of a writable input file
  };

  [[nodiscard]] std::size_t take_apart();
  [[nodiscard]] std::size_t read_entries(const TreeNodePtr& directory);
  [[nodiscard]] TreeNodePtr read_named(const TreeNodePtr& directory);
  [[nodiscard]] TreeNodePtr read_attributes(std::uint64_t inode, Area area);
  void read_file(TreeNode& file, Area area, std::string_view original);
  void check_space();

  FileTree& tree_;
  FieldReader& in_;
  std::span<const StatePart> parts_;
  std::map<std::uint64_t, Original> originals_;
  std::map<std::uint64_t, TreeNodePtr> nodes_;  // those that have been read, by inode
  std::deque<TreeNodePtr> directories_;
  std::vector<TreeNodePtr> deleted_directories_;
  std::vector<WritableFile*> files_;
};

}  // namespace vcp::wasm
