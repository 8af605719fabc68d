// SPDX-License-Identifier: Apache-2.0
#include "file_tree.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>
#include <vector>

#include "vcp/base/check.hpp"
#include "vcp/base/file_list.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm/scratch.hpp"
#include "wasi/state.hpp"

namespace vcp::wasm {

using wasi::Errno;
using wasi::FileType;

namespace {

constexpr std::size_t kMaxName = 255;
constexpr std::size_t kMaxPath = 4'096;
constexpr int kMaxLinks = 40;  // symlinks followed while resolving one path

/// Maximum number of files, directories and links that a program may add.
constexpr std::size_t kMaxNewNames = 2 * kMaxTaskFiles;

/// Checks the length and encoding of a path component.
Errno check_name(std::string_view name) {
  if (name.size() > kMaxName) return Errno::name_too_long;
  return is_utf8(name) ? Errno::success : Errno::illegal_name;
}

/// Checks whether the entry at `place` may be created, removed or replaced.
Errno may_change(const FileTree::Place& place) {
  if (place.directory == nullptr) return Errno::invalid;  // the path ends in `.` or `..`
  if (!place.directory->writable) return Errno::read_only;
  return place.directory->links == 0 ? Errno::no_such_file : Errno::success;
}

bool is_within(const TreeNodePtr& node, const TreeNodePtr& directory) {
  return node != nullptr && directory != nullptr && node->ancestry.is_within(directory->ancestry);
}

/// Calls `visit` with each regular file under a directory and its relative path. A program can
/// nest directories 20,000 deep, so this neither recurses nor copies paths.
template <class Visit>
void for_each_file(const TreeNode& from, const Visit& visit) {
  struct Pending {
    std::size_t offset;  ///< where its name starts in the path
    std::string_view name;
    const TreeNodePtr* node;
  };
  std::vector<Pending> left;
  std::string path;
  const auto enter = [&](const TreeNode& directory) {
    const std::size_t offset = path.size();
    for (const auto& [name, node] : directory.entries | std::views::reverse) {
      left.push_back({offset, name, &node});
    }
    for (const InputLeaf& file : directory.below.files | std::views::reverse) {
      left.push_back({offset, file.path.substr(directory.below.offset), &file.node});
    }
  };
  for (enter(from); !left.empty();) {
    const Pending next = left.back();
    left.pop_back();
    path.resize(next.offset);
    path += next.name;
    const TreeNodePtr& node = *next.node;
    if (node->is(FileType::regular)) visit(path, node);
    path += '/';
    enter(*node);
  }
}

/// Moves one name of a file, or all names under a directory, to another area.
void move_names(const TreeNodePtr& moved, Area from, Area to) {
  const auto move = [from, to](const std::string&, const TreeNodePtr& node) {
    if (!node->stored) return;
    node->stored->add_name(to);
    node->stored->remove_name(from);
  };
  move({}, moved);
  for_each_file(*moved, move);
}

/// Returns how much scratch space the removal of this entry, which is in scratch space, sets free.
std::uint64_t scratch_freed_by_removing(const FileTree::Place& place) {
  if (!place.node || !place.node->stored) return 0;
  // Each name holds a reference, and so does the place. Any other belongs to a descriptor.
  const bool is_open = std::cmp_greater(place.node.use_count(), place.node->links + 1);
  return place.node->stored->freed_with_scratch_name(is_open);
}

/// Returns true if another file in `sorted` needs this file's path to be a directory.
bool is_displaced(const InputFile& file, std::span<const InputFile> sorted) {
  const std::string prefix = std::string(file.path) + '/';
  const auto next =
      std::ranges::lower_bound(sorted, std::string_view(prefix), {}, &InputFile::path);
  return next != sorted.end() && next->path.starts_with(prefix);
}

/// Returns how many names `path` adds to a tree whose last path in sorted order is `previous`.
std::size_t names_added_by(std::string_view path, std::string_view previous) {
  const auto own = std::ranges::mismatch(path, previous).in1;
  return static_cast<std::size_t>(std::count(own, path.end(), '/') + 1);
}

bool may_be_result(std::string_view path) {
  // The length comes first, so that a deep tree does not take quadratic time.
  return path.size() <= kMaxName && !path.starts_with("tmp/") && !path.starts_with("~/") &&
         !path.starts_with('.') && !path.contains("/.") && !path.contains("__pycache__/");
}

}  // namespace

std::string scratch_input_problem(std::vector<std::string_view> paths) {
  std::ranges::sort(paths);
  std::size_t names = 0;
  for (std::string_view previous; const std::string_view path : paths) {
    names += names_added_by(path, std::exchange(previous, path));
  }
  if (names <= kMaxScratchInputNames) return {};
  return fmt::format(
      "the input has {} files and directories, but at most {} are allowed with scratch space",
      names, kMaxScratchInputNames);
}

FileTree::FileTree(std::span<const InputFile> files, const std::optional<OutputDirectory>& output,
                   std::shared_ptr<Storage> storage, std::optional<ScratchSpace> scratch)
    : space_(std::make_shared<FileSpace>(FileSpace{.storage = std::move(storage)})),
      max_output_bytes_(output ? output->bytes : 0),
      scratch_(std::move(scratch)),
      now_(ProgramClock::kRealtimeStartNs) {
  root_ = make_node(FileType::directory, ++inodes_, now_);
  root_->writable = scratch_ || (output && output->path.empty());
  number_inputs({files.begin(), files.end()});
  root_->below = {.files = inputs_};
  expand(root_);
  if (output) add_output(output->path);
  if (scratch_) add_scratch();
  max_names_ = names_ + kMaxNewNames;
}

void FileTree::add_output(const std::string& path) {
  output_ = path.empty() ? root_ : find_entry(root_, path);
  if (output_ == nullptr || !output_->is(FileType::directory)) {
    root_->entries.erase(path);
    output_ = add(root_, path, FileType::directory);
  }
  output_->writable = true;
}

/// Adds /tmp unless the input has that name, and makes the input files writable. Those in the
/// output directory are left to make_inputs_writable().
void FileTree::add_scratch() {
  space_->disk_unit = space_->storage->disk_unit();
  if (!root_->entries.contains("tmp")) add(root_, "tmp", FileType::directory)->writable = true;
  const auto take = [this](const std::string&, const TreeNodePtr& node) {
    make_writable(*node, Area::scratch);
  };
  for (const auto& [name, node] : root_->entries) {
    if (area_of(node) == Area::output) continue;
    if (node->is(FileType::regular)) take(name, node);
    for_each_file(*node, take);
  }
}

void FileTree::add_dev_null() {
  TreeNodePtr directory = find_entry(root_, "dev");
  if (directory == nullptr) {
    // It is read-only, or what a program writes to /dev/stdout would be lost in a scratch file.
    directory = add(root_, "dev", FileType::directory);
    ++max_names_;
  }
  if (!directory->is(FileType::directory)) return;
  expand(directory);
  if (directory->entries.contains("null")) return;
  add(directory, "null", FileType::device)->writable = true;
  ++max_names_;
}

void FileTree::make_writable(TreeNode& file, Area area) {
  file.stored = std::make_unique<WritableFile>(space_, area, std::exchange(file.given, {}));
  file.writable = true;
}

/// Assigns inode numbers to the input files and their directories in path order, regardless of how
/// the files were listed. Programs see these numbers, so they must not change between releases.
void FileTree::number_inputs(std::vector<InputFile> files) {
  std::ranges::sort(files, {}, &InputFile::path);
  std::string_view previous;
  for (const InputFile& file : files) {
    const std::size_t new_names = names_added_by(file.path, previous);
    const auto depth = static_cast<std::uint64_t>(std::ranges::count(file.path, '/') + 1);
    inodes_ += new_names;
    names_ += new_names;
    if (std::exchange(previous, file.path) == file.path || is_displaced(file, files)) continue;
    TreeNodePtr node = make_node(FileType::regular, inodes_, now_);
    node->given = file.bytes;
    inputs_.push_back({.path = file.path, .inode_base = inodes_ - depth, .node = std::move(node)});
  }
}

FileTree::~FileTree() {
  std::vector<TreeNodePtr> left{std::move(root_)};
  while (!left.empty()) {
    const TreeNodePtr node = std::move(left.back());
    left.pop_back();
    for (auto& [name, child] : std::exchange(node->entries, {})) left.push_back(std::move(child));
  }
  inputs_.clear();
  // The output files keep the storage alive until they have been delivered.
  if (scratch_ && space_->storage.use_count() > 1) space_->storage->discard_free_blocks();
}

FileTree::Found<FileTree::Place> FileTree::find(const TreeNodePtr& from, std::string_view path,
                                                LastLink last_link) {
  if (path.empty()) return std::unexpected(Errno::no_such_file);
  std::vector<TreeNodePtr> trail{from};
  std::string rest(path);
  std::size_t at = 0;
  int links = 0;
  while (true) {
    if (rest.size() > kMaxPath) return std::unexpected(Errno::name_too_long);
    if (at == 0 && rest.front() == '/') return std::unexpected(Errno::not_capable);
    at = rest.find_first_not_of('/', at);
    if (at == std::string::npos) return Place{.node = trail.back()};
    const std::size_t end = std::min(rest.find('/', at), rest.size());
    const std::string_view name = std::string_view(rest).substr(at, end - at);
    const bool last = rest.find_first_not_of('/', end) == std::string::npos;
    const bool slash = last && end < rest.size();
    at = end;
    if (name == "..") {
      if (trail.size() == 1) return std::unexpected(Errno::not_capable);
      trail.pop_back();
    }
    if (name == "." || name == "..") continue;

    if (const Errno flaw = check_name(name); flaw != Errno::success) return std::unexpected(flaw);
    const TreeNodePtr& directory = trail.back();
    TreeNodePtr node = find_entry(directory, name);
    const bool follows =
        !last || last_link == LastLink::follow || (slash && last_link == LastLink::keep);
    if (node && node->is(FileType::link) && follows) {
      if (++links > kMaxLinks) return std::unexpected(Errno::too_many_links);
      rest = node->target + rest.substr(end);
      at = 0;
      continue;
    }
    if (node && (!last || slash) && !node->is(FileType::directory)) {
      return std::unexpected(Errno::not_a_directory);
    }
    if (last) return Place{directory, std::string(name), std::move(node), slash};
    if (!node) return std::unexpected(Errno::no_such_file);
    trail.push_back(std::move(node));
  }
}

TreeNodePtr FileTree::add(const TreeNodePtr& directory, std::string_view name, FileType type) {
  TreeNodePtr node = make_node(type, ++inodes_, now_);
  if (type == FileType::directory) set_parent(*node, directory);
  directory->entries.emplace(name, node);
  ++names_;
  touch(*directory);
  return node;
}

Area FileTree::area_of(const TreeNodePtr& directory) const {
  return !scratch_ || is_within(directory, output_) ? Area::output : Area::scratch;
}

bool FileTree::is_output_full(const Place& place) const {
  return !has_room_for_names() && area_of(place.directory) == Area::output;
}

bool FileTree::is_scratch_overfull() const {
  return scratch_ && space_->used.scratch > scratch_->bytes;
}

FileTree::Found<TreeNodePtr> FileTree::make(const Place& place, FileType type) {
  if (place.node) return std::unexpected(Errno::exists);
  if (const Errno error = may_change(place); error != Errno::success) return std::unexpected(error);
  if (place.slash && type != FileType::directory) return std::unexpected(Errno::no_such_file);
  if (!has_room_for_names()) return std::unexpected(Errno::no_space);
  TreeNodePtr node = add(place.directory, place.name, type);
  node->writable = true;
  if (type == FileType::regular) make_writable(*node, area_of(place.directory));
  return node;
}

Errno FileTree::link(const TreeNodePtr& node, const Place& place) {
  if (node->is(FileType::directory)) return Errno::not_permitted;
  if (place.node) return Errno::exists;
  if (place.slash) return Errno::no_such_file;
  if (const Errno error = may_change(place); error != Errno::success) return error;
  if (!node->writable) return Errno::read_only;
  if (!has_room_for_names()) return Errno::no_space;
  if (node->stored) {
    const Area area = area_of(place.directory);
    node->stored->add_name(area);
    if (is_scratch_overfull()) {
      node->stored->remove_name(area);
      return Errno::no_space;
    }
  }
  ++names_;
  ++node->links;
  node->changed = now_;
  place.directory->entries.emplace(place.name, node);
  touch(*place.directory);
  return Errno::success;
}

Errno FileTree::rename(const Place& from, const Place& to) {
  for (const Place* place : {&from, &to}) {
    if (const Errno error = may_change(*place); error != Errno::success) return error;
  }
  if (!from.node) return Errno::no_such_file;
  const bool directory = from.node->is(FileType::directory);
  if (!directory && to.slash) return Errno::not_a_directory;
  if (from.node == to.node) return Errno::success;
  if (directory && is_within(to.directory, from.node)) return Errno::invalid;
  if (from.node == output_) return Errno::busy;
  Errno error = to.node ? may_remove(to, directory) : Errno::success;
  if (error == Errno::success) error = move_between_areas(from, to);
  if (error != Errno::success) return error;
  if (to.node) unlink(to);
  const TreeNodePtr node = from.node;
  from.directory->entries.erase(from.name);
  to.directory->entries.emplace(to.name, node);
  if (directory) set_parent(*node, to.directory);
  node->changed = now_;
  touch(*from.directory);
  touch(*to.directory);
  return Errno::success;
}

/// Makes the files at `from` count in the area of `to`, unless there is no room for them.
Errno FileTree::move_between_areas(const Place& from, const Place& to) {
  const Area source = area_of(from.directory);
  const Area target = area_of(to.directory);
  if (!scratch_ || source == target) return Errno::success;
  move_names(from.node, source, target);
  const std::uint64_t freed = target == Area::scratch ? scratch_freed_by_removing(to) : 0;
  if (space_->used.scratch - freed <= scratch_->bytes) return Errno::success;
  move_names(from.node, target, source);
  return Errno::no_space;
}

std::size_t FileTree::names_changing_area(const Place& from, const Place& to) const {
  if (!from.node || !from.directory || !to.directory) return 0;
  if (area_of(from.directory) == area_of(to.directory)) return 0;
  std::size_t count = 0;
  for (std::vector<const TreeNodePtr*> left{&from.node}; !left.empty(); ++count) {
    const TreeNodePtr& node = *left.back();
    left.pop_back();
    expand(node);
    for (const auto& [name, child] : node->entries) left.push_back(&child);
  }
  return count;
}

Errno FileTree::remove(const Place& place, bool directory) {
  const Errno error = may_remove(place, directory);
  if (error == Errno::success) unlink(place);
  return error;
}

Errno FileTree::may_remove(const Place& place, bool directory) const {
  if (const Errno error = may_change(place); error != Errno::success) return error;
  if (!place.node) return Errno::no_such_file;
  if (place.node->is(FileType::directory) != directory) {
    return directory ? Errno::not_a_directory : Errno::is_a_directory;
  }
  if (place.node == output_) return Errno::busy;  // like a mount point
  return place.node->has_entries() ? Errno::not_empty : Errno::success;
}

void FileTree::unlink(const Place& place) {
  if (place.node->stored) place.node->stored->remove_name(area_of(place.directory));
  --place.node->links;
  --names_;
  place.node->changed = now_;
  place.directory->entries.erase(place.name);
  touch(*place.directory);
}

Result<> FileTree::check_space() const {
  if (space_->used.output > max_output_bytes_) {
    return fail(Code::too_large,
                fmt::format("a move or a link brought the output files to more than {} bytes",
                            max_output_bytes_));
  }
  if (!scratch_ || space_->scratch_disk_bytes <= scratch_->available_bytes) return {};
  return fail(Code::unavailable,
              fmt::format("it needs more scratch space than the {} bytes that this node has for it",
                          scratch_->available_bytes));
}

std::uint64_t FileTree::fitting(const TreeNode& file, std::uint64_t offset,
                                std::uint64_t count) const {
  if (!scratch_ || !file.stored || !file.stored->counts_in(Area::scratch)) return count;
  return file.stored->fitting(offset, count, scratch_->bytes - space_->used.scratch);
}

bool FileTree::fits(const TreeNode& file, std::uint64_t size) const {
  if (!scratch_ || !file.stored || !file.stored->counts_in(Area::scratch)) return true;
  return size <= file.size() + (scratch_->bytes - space_->used.scratch);
}

/// Checks that resizing `file` to `size` keeps the total size of the output files within the limit.
Result<> FileTree::may_grow(const TreeNode& file, std::uint64_t size) const {
  if (!file.stored->counts_in(Area::output) || size <= file.size()) return {};
  const std::uint64_t others = space_->used.output - file.size();
  if (size <= max_output_bytes_ && others <= max_output_bytes_ - size) return {};
  return too_much_output(file);
}

Result<> FileTree::too_much_output(const TreeNode& file) const {
  return fail(Code::too_large,
              fmt::format("writing {} would bring the output files to more than {} bytes",
                          path_of(file), max_output_bytes_));
}

Result<> FileTree::write(TreeNode& file, std::uint64_t offset, std::string_view bytes) {
  if (bytes.empty() || file.is(FileType::device)) return {};
  VCP_TRY(may_grow(file, offset + bytes.size()));
  touch(file);
  VCP_TRY(file.stored->write(offset, bytes));
  VCP_CHECK(!is_scratch_overfull());
  return check_space();
}

Result<> FileTree::resize(TreeNode& file, std::uint64_t size) {
  if (file.is(FileType::device)) return {};
  VCP_CHECK(fits(file, size));
  VCP_TRY(may_grow(file, size));
  touch(file);
  VCP_TRY(file.stored->resize(size));
  return check_space();
}

std::string FileTree::path_of(const TreeNode& node) const {
  std::string found;
  for_each_file(*root_, [&](const std::string& path, const TreeNodePtr& each) {
    if (each.get() == &node && found.empty()) found = path;
  });
  return found.empty() ? "a deleted file" : "/" + found;
}

Result<> FileTree::make_inputs_writable() {
  std::vector<TreeNodePtr> given;
  for_each_file(*output_,
                [&given](const std::string&, const TreeNodePtr& node) { given.push_back(node); });
  for (const TreeNodePtr& node : given) {
    make_writable(*node, Area::output);
    if (space_->used.output > max_output_bytes_) return too_much_output(*node);
  }
  return {};
}

Result<OutputFiles> FileTree::written() {
  if (output_ == nullptr) return OutputFiles({});
  std::vector<std::pair<std::string, WritableFile*>> left;
  std::uint64_t bytes = 0;
  std::size_t count = 0;
  std::string_view flaw;
  for_each_file(*output_, [&](const std::string& path, const TreeNodePtr& node) {
    if (!node->stored) return;
    ++count;
    bytes += node->size();
    // An overlong path can be megabytes long, so do not copy it.
    if (flaw.empty()) flaw = path_problem(path);
    if (flaw.empty()) left.emplace_back(path, node->stored.get());
  });
  if (count > kMaxTaskFiles) {
    return fail(Code::too_large, fmt::format("the program left {} files; at most {} are allowed",
                                             count, kMaxTaskFiles));
  }
  if (!flaw.empty())
    return fail(Code::too_large, fmt::format("the program left a file whose path {}", flaw));
  // A result holds a copy for each name.
  if (bytes > max_output_bytes_) {
    return fail(
        Code::too_large,
        fmt::format("hard links bring the output files to more than {} bytes", max_output_bytes_));
  }
  std::vector<OutputFiles::File> files;
  for (auto& [path, file] : left) {
    VCP_TRY_ASSIGN(auto content, file->detach());
    files.push_back({std::move(path), std::move(content)});
  }
  std::ranges::sort(files, {}, &OutputFiles::File::path);
  return OutputFiles(std::move(files));
}

FileTree::UnfinishedOutput FileTree::written_so_far() {
  UnfinishedOutput found;
  if (output_ == nullptr) return found;
  std::uint64_t room = max_output_bytes_;
  for_each_file(*output_, [&](const std::string& path, const TreeNodePtr& node) {
    if (!node->stored) return;
    if (node->size() > room || !path_problem(path).empty()) {
      ++found.omitted;
      return;
    }
    room -= node->size();
    found.files.emplace_back(path, node->stored.get());
  });
  std::ranges::sort(found.files);
  return found;
}

std::string FileTree::discarded_result() const {
  std::string found;
  if (!scratch_) return found;
  for_each_file(*root_, [&](const std::string& path, const TreeNodePtr& node) {
    const WritableFile* const file = node->stored.get();
    const bool is_lost = file != nullptr && file->has_own_bytes() && !file->counts_in(Area::output);
    if (is_lost && found.empty() && may_be_result(path)) found = path;
  });
  return found;
}

}  // namespace vcp::wasm
