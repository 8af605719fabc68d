// SPDX-License-Identifier: Apache-2.0
#include "tree_state.hpp"

#include <algorithm>
#include <memory>
#include <string>

#include "vcp/base/check.hpp"
#include "vcp/base/file_list.hpp"

namespace vcp::wasm {

using wasi::FileType;

namespace {

/// How a descriptor refers to its node.
enum class OpenNode : std::uint8_t { listed, input, deleted_in_output, deleted_in_scratch };

bool is_link_target(std::string_view target) {
  return !target.empty() && target.size() < wasi::kMaxPathBytes && target.front() != '/' &&
         !target.contains('\0');
}

}  // namespace

TreeWriter::TreeWriter(FileTree& tree, FieldWriter& out) : tree_(tree), out_(out) {
  out_.number(tree_.inodes_);
  for (write_node(tree_.root_); !directories_.empty(); directories_.pop_front()) {
    const TreeNodePtr directory = directories_.front();
    if (directory->writable) {
      expand(directory);
      out_.number(directory->entries.size());
    }
    for (const auto& [name, node] : directory->entries) {
      if (directory->writable) out_.text(name);
      write_node(node);
    }
  }
}

void TreeWriter::write_node(const TreeNodePtr& node) {
  out_.number(node->inode);
  if (!written_.insert(node.get()).second) return;
  out_.number(std::to_underlying(node->type));
  for (const std::uint64_t time : {node->accessed, node->modified, node->changed}) {
    out_.number(time);
  }
  if (node->is(FileType::directory)) directories_.push_back(node);
  if (node->is(FileType::link)) out_.text(node->target);
  if (!node->stored) return;
  const std::size_t original_bytes = node->stored->original().size();
  out_.number(original_bytes);
  for (std::uint64_t block = 0; block * kLeafBytes < original_bytes; ++block) {
    out_.flag(!node->stored->is_shared(block));
  }
  files_.push_back(node->stored.get());
}

void TreeWriter::write_open(const TreeNodePtr& node) {
  OpenNode kind = OpenNode::listed;
  if (!written_.contains(node.get())) {
    const bool is_scratch = node->stored && node->stored->counts_in(Area::scratch);
    kind = is_scratch ? OpenNode::deleted_in_scratch : OpenNode::deleted_in_output;
    if (node->links > 0) kind = OpenNode::input;
  }
  out_.number(std::to_underlying(kind));
  if (kind == OpenNode::input) return out_.text(input_path(node));
  write_node(node);
}

/// Returns the path of a node that lies within a read-only input directory.
std::string_view TreeWriter::input_path(const TreeNodePtr& node) const {
  if (node->is(FileType::directory)) {
    return node->below.files.front().path.substr(0, node->below.offset - 1);
  }
  const auto input = std::ranges::find(tree_.inputs_, node, &InputLeaf::node);
  VCP_CHECK(input != tree_.inputs_.end());
  return input->path;
}

std::vector<WritableFile*> TreeWriter::finish() {
  // Only deleted directories are left. They are empty, but may still have a parent.
  for (const TreeNodePtr& directory : directories_) out_.number(directory->dotdot_inode());
  return std::move(files_);
}

TreeReader::TreeReader(FileTree& tree, FieldReader& in, std::span<const StatePart> parts)
    : tree_(tree), in_(in), parts_(parts) {
  tree_.names_ -= take_apart();
  const std::uint64_t last_inode = in_.number(kMaxStateNumber);
  in_.require(last_inode >= tree_.inodes_);
  tree_.inodes_ = last_inode;
  const TreeNodePtr root = read_attributes(in_.number(), Area::output);
  if (!in_.require(root == tree_.root_)) return;
  root->links = 1;
  for (directories_.push_back(root); !directories_.empty(); directories_.pop_front()) {
    const TreeNodePtr directory = directories_.front();
    tree_.names_ += read_entries(directory);
    if (!in_.require(tree_.names_ <= tree_.max_names_)) return;
  }
  // Every count of used space relies on the output directory staying in its place.
  const TreeNodePtr& output = tree_.output_;
  in_.require(output == nullptr || output == root ||
              (output->links == 1 && output->parent.lock() == root));
}

/// Empties the writable directories, and notes the nodes that a state may refer to. Returns the
/// number of names that a state would list for this tree.
std::size_t TreeReader::take_apart() {
  std::size_t names = 0;
  // The directories stay alive until the end, so that none is destroyed with all that it contains.
  std::vector<TreeNodePtr> all{tree_.root_};
  for (std::size_t i = 0; i < all.size(); ++i) {
    const TreeNodePtr node = all[i];
    const bool is_changeable = node->is(FileType::directory) && node->writable;
    if (is_changeable) expand(node);
    names += node->entries.size();
    for (const auto& [name, child] : node->entries) all.push_back(child);
    if (is_changeable) node->entries.clear();
    if (is_changeable && node != tree_.root_ && node != tree_.output_) continue;
    originals_[node->inode] = {.node = node, .bytes = node->stored ? node->stored->original() : ""};
    node->stored.reset();
    node->links = 0;
  }
  return names;
}

/// Returns the number of entries.
std::size_t TreeReader::read_entries(const TreeNodePtr& directory) {
  if (!directory->writable) {
    for (const auto& [name, node] : directory->entries) in_.require(read_named(directory) == node);
    return directory->entries.size();
  }
  for (std::uint64_t left = in_.number(tree_.max_names_ - tree_.names_); left > 0; --left) {
    const std::string_view name = in_.text();
    in_.require(path_problem(name).empty() && !name.contains('/'));
    TreeNodePtr node = read_named(directory);
    if (!in_.require(node && directory->entries.emplace(name, std::move(node)).second)) break;
  }
  return directory->entries.size();
}

/// Reads a node, and counts one name of it in `directory`. Returns null after a fault.
TreeNodePtr TreeReader::read_named(const TreeNodePtr& directory) {
  const std::uint64_t inode = in_.number();
  const Area area = tree_.area_of(directory);
  const auto known = nodes_.find(inode);
  const bool is_another_name = known != nodes_.end();
  TreeNodePtr node = is_another_name ? known->second : read_attributes(inode, area);
  if (!in_.is_sound()) return nullptr;
  if (is_another_name) {
    if (!in_.require(node->writable && !node->is(FileType::directory))) return nullptr;
    if (node->stored) node->stored->add_name(area);
    check_space();
  } else if (node->is(FileType::directory)) {
    set_parent(*node, directory);
    directories_.push_back(node);
  }
  ++node->links;
  return node;
}

/// Reads a node that has not been mentioned before. It has no links yet, but a writable file
/// already counts in `area`. Returns null after a fault.
TreeNodePtr TreeReader::read_attributes(std::uint64_t inode, Area area) {
  const auto type = static_cast<FileType>(in_.number(UINT8_MAX));
  Original original;
  if (auto found = originals_.extract(inode)) {
    original = std::move(found.mapped());
  } else {
    in_.require(type == FileType::regular || type == FileType::directory || type == FileType::link);
    in_.require(inode <= tree_.inodes_);
    original.node = make_node(type, inode, 0);
    original.node->writable = true;
    original.node->links = 0;
  }
  TreeNode& node = *original.node;
  if (!in_.require(node.is(type) && nodes_.emplace(inode, original.node).second)) return nullptr;
  for (std::uint64_t* time : {&node.accessed, &node.modified, &node.changed}) *time = in_.number();
  if (node.is(FileType::link)) {
    node.target = in_.text();
    in_.require(is_link_target(node.target));
  }
  if (node.is(FileType::regular) && node.writable) read_file(node, area, original.bytes);
  return in_.is_sound() ? std::move(original.node) : nullptr;
}

void TreeReader::read_file(TreeNode& file, Area area, std::string_view original) {
  const bool has_area =
      area == Area::output ? tree_.output_ != nullptr : tree_.scratch_.has_value();
  if (!in_.require(has_area && files_.size() < parts_.size())) return;
  const StatePart& part = parts_[files_.size()];
  const std::uint64_t original_bytes =
      in_.number(std::min<std::uint64_t>(original.size(), part.size));
  std::vector<bool> is_copied;
  while (is_copied.size() * kLeafBytes < original_bytes) is_copied.push_back(in_.flag());
  file.stored = std::make_unique<WritableFile>(
      tree_.space_, area, original.substr(0, static_cast<std::size_t>(original_bytes)));
  file.stored->resume(part.size, std::move(is_copied));
  for (const Leaf& leaf : part.leaves) in_.require(!file.stored->is_shared(leaf.number));
  files_.push_back(file.stored.get());
  check_space();
}

/// Runs after every file, so that no sum of sizes can overflow. The limit on output may depend on
/// the machine, and is left to FileTree::check_space.
void TreeReader::check_space() {
  in_.require(tree_.space_->used.output <= kMaxStateNumber && !tree_.is_scratch_overfull());
}

TreeNodePtr TreeReader::read_open() {
  const auto kind =
      static_cast<OpenNode>(in_.number(std::to_underlying(OpenNode::deleted_in_scratch)));
  TreeNodePtr node;
  if (kind == OpenNode::input) {
    const auto place = FileTree::find(tree_.root_, in_.text(), FileTree::LastLink::change);
    if (place) node = place->node;
  } else if (kind == OpenNode::listed) {
    if (const auto known = nodes_.find(in_.number()); known != nodes_.end()) node = known->second;
  } else {
    const Area area = kind == OpenNode::deleted_in_scratch ? Area::scratch : Area::output;
    node = read_attributes(in_.number(), area);
    if (node && node->is(FileType::directory)) {
      in_.require(node->writable);
      deleted_directories_.push_back(node);
    }
  }
  return in_.require(node != nullptr) ? node : nullptr;
}

std::vector<WritableFile*> TreeReader::finish() {
  for (const TreeNodePtr& directory : deleted_directories_) {
    const auto found = nodes_.find(in_.number());
    if (!in_.require(found != nodes_.end() && found->second->is(FileType::directory))) break;
    const TreeNodePtr& parent = found->second;
    if (parent == directory) continue;
    if (!in_.require(!parent->ancestry.is_within(directory->ancestry))) break;
    set_parent(*directory, parent);
  }
  in_.require(files_.size() == parts_.size());
  return std::move(files_);
}

}  // namespace vcp::wasm
