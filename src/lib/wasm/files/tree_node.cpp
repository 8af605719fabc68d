// SPDX-License-Identifier: Apache-2.0
#include "tree_node.hpp"

#include <algorithm>
#include <utility>

#include "wasi/state.hpp"

namespace vcp::wasm {

using wasi::FileType;

namespace {

/// Returns the first component of the file's path relative to the directory.
std::string_view first_component(const InputLeaf& file, const InputSubtree& below) {
  const std::string_view rest = file.path.substr(below.offset);
  return rest.substr(0, rest.find('/'));
}

/// Returns the files whose paths relative to the directory begin with `prefix`.
std::span<InputLeaf> files_with_prefix(const InputSubtree& below, std::string_view prefix) {
  const auto beginning = [&](const InputLeaf& file) {
    return file.path.substr(below.offset, prefix.size());
  };
  return std::ranges::equal_range(below.files, prefix, {}, beginning);
}

/// Returns the files within the subdirectory `name`, or none if there is no such subdirectory.
std::span<InputLeaf> files_in(const InputSubtree& below, std::string_view name) {
  return files_with_prefix(below, std::string(name) + '/');
}

/// Creates the node for the subdirectory that contains `files`.
TreeNodePtr make_subdirectory(const TreeNode& directory, std::string_view name,
                              std::span<InputLeaf> files) {
  const std::uint64_t depth = directory.below.depth + 1;
  TreeNodePtr node = make_node(FileType::directory, files.front().inode_base + depth,
                               ProgramClock::kRealtimeStartNs);
  node->below = {
      .files = files, .offset = directory.below.offset + name.size() + 1, .depth = depth};
  node->parent_inode = directory.inode;
  return node;
}

/// Calls `visit` with the name and node of each entry in `directory.below`, in the order of the
/// names, until it returns false.
template <class Visit>
void for_each_input_entry(const TreeNode& directory, const Visit& visit) {
  std::string_view visited;
  const auto visit_subdirectory = [&](std::string_view name, std::span<InputLeaf> files) {
    if (name <= visited || files.empty()) return true;
    visited = name;
    TreeNodePtr node = make_subdirectory(directory, name, files);
    return visit(name, node);
  };
  for (InputSubtree rest = directory.below; !rest.files.empty();) {
    InputLeaf& first = rest.files.front();
    const std::string_view name = first_component(first, rest);
    // The directory `a` comes before `a.txt`, although the paths within it come after.
    for (std::size_t size = 1; size < name.size(); ++size) {
      if (static_cast<unsigned char>(name[size]) > '/') continue;
      const std::string_view shorter = name.substr(0, size);
      if (!visit_subdirectory(shorter, files_in(rest, shorter))) return;
    }
    const bool is_file = rest.offset + name.size() == first.path.size();
    const std::span<InputLeaf> files = is_file ? rest.files.first(1) : files_in(rest, name);
    if (!(is_file ? visit(name, first.node) : visit_subdirectory(name, files))) return;
    rest.files = rest.files.subspan(files.size());
  }
}

}  // namespace

std::uint64_t TreeNode::size() const {
  if (stored) return stored->size();
  return is(FileType::link) ? target.size() : given.size();
}

wasi::FileStat TreeNode::state() const {
  constexpr std::uint64_t kDevice = 2;  // host files are on device 1, the standard streams on 0
  return {.device = kDevice,
          .inode = inode,
          .type = std::to_underlying(type),
          .links = links,
          .size = size(),
          .accessed = accessed,
          .modified = modified,
          .changed = changed};
}

Result<std::size_t> TreeNode::read(std::uint64_t offset, std::span<char> out) const {
  if (stored) return stored->read(offset, out);
  return offset < given.size() ? given.copy(out.data(), out.size(), offset) : 0;
}

std::string_view TreeNode::input_at(std::uint64_t offset, std::size_t count) const {
  const std::string_view input = stored ? stored->original() : given;
  if (offset >= input.size()) return {};
  const std::string_view bytes = input.substr(offset, count);
  if (!stored) return bytes;
  std::uint64_t end = offset;
  while (end - offset < bytes.size() && stored->is_shared(end / kLeafBytes)) {
    end += kLeafBytes - end % kLeafBytes;
  }
  return bytes.substr(0, end - offset);
}

std::uint64_t TreeNode::dotdot_inode() const {
  if (const TreeNodePtr above = parent.lock()) return above->inode;
  return parent_inode != 0 ? parent_inode : inode;
}

TreeNodePtr make_node(FileType type, std::uint64_t inode, std::uint64_t now) {
  auto node = std::make_shared<TreeNode>();
  node->type = type;
  node->inode = inode;
  node->accessed = node->modified = node->changed = now;
  return node;
}

void set_parent(TreeNode& directory, const TreeNodePtr& parent) {
  directory.parent = parent;
  directory.ancestry.move_below(parent->ancestry);
}

void expand(const TreeNodePtr& directory) {
  for_each_input_entry(*directory, [&directory](std::string_view name, TreeNodePtr& node) {
    if (node->is(FileType::directory)) {
      node->writable = directory->writable;
      set_parent(*node, directory);
      node->parent_inode = 0;
    }
    // Move the node: a deleted file's space is freed only when its last reference is dropped.
    directory->entries.emplace(name, std::move(node));
    return true;
  });
  directory->below = {};
}

TreeNodePtr find_entry(const TreeNodePtr& directory, std::string_view name) {
  if (directory->writable) expand(directory);
  const InputSubtree& below = directory->below;
  if (below.files.empty()) {
    const auto entry = directory->entries.find(name);
    return entry == directory->entries.end() ? nullptr : entry->second;
  }
  const std::span<InputLeaf> alike = files_with_prefix(below, name);
  if (alike.empty()) return nullptr;
  if (alike.front().path.size() == below.offset + name.size()) return alike.front().node;
  const std::span<InputLeaf> inside = files_in(below, name);
  return inside.empty() ? nullptr : make_subdirectory(*directory, name, inside);
}

void for_each_entry(const TreeNode& directory,
                    const std::function<bool(std::string_view, const TreeNodePtr&)>& visit) {
  for (const auto& [name, node] : directory.entries) {
    if (!visit(name, node)) return;
  }
  for_each_input_entry(directory, visit);
}

}  // namespace vcp::wasm
