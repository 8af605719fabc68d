// SPDX-License-Identifier: Apache-2.0
#include "tree.hpp"

#include <algorithm>
#include <utility>

#include "vcp/base/try.hpp"

namespace vcp::wasm::wasi {
namespace {

/// The bits of `fstflags`.
constexpr uint32_t kAccessed = 1;
constexpr uint32_t kAccessedNow = 2;
constexpr uint32_t kModified = 4;
constexpr uint32_t kModifiedNow = 8;

/// The gas for each name that a rename moves between the output directory and scratch space.
constexpr uint64_t kGasPerMovedName = 100;

constexpr auto kChange = FileTree::LastLink::change;

/// Returns true unless an entry at `place` would be one too many for the output, which stops the
/// call.
bool may_add(Call& call, const FileTree::Place& place) {
  if (!call.wasi.files->has_room_for_names()) call.shortages.file_names = true;
  if (call.wasi.files->is_output_full(place)) {
    call.stop(RunStatus::output_too_large, "the program created too many files and directories");
  }
  return !call.stopped();
}

/// Stops the call if files have moved to an area that cannot hold them.
void check_space(Call& call) {
  if (const Result<> fine = call.wasi.files->check_space(); !fine) {
    stop_on_file_error(call, fine.error());
  }
}

Errno set_times(Call& call, TreeNode& node, uint64_t accessed, uint64_t modified, uint32_t which) {
  const auto both = [which](uint32_t bits) { return (which & bits) == bits; };
  if (both(kAccessed | kAccessedNow) || both(kModified | kModifiedNow)) return Errno::invalid;
  if (!node.writable) return Errno::read_only;
  const uint64_t now = mutable_tree(call).time();
  if ((which & kAccessed) != 0) node.accessed = accessed;
  if ((which & kAccessedNow) != 0) node.accessed = now;
  if ((which & kModified) != 0) node.modified = modified;
  if ((which & kModifiedNow) != 0) node.modified = now;
  node.changed = now;
  return Errno::success;
}

/// Creates a directory or a symlink.
Errno make(Call& call, const std::expected<FileTree::Place, Errno>& place, FileType type,
           std::string target = {}) {
  if (!place) return place.error();
  if (!may_add(call, *place)) return Errno::success;
  const auto made = mutable_tree(call).make(*place, type);
  if (!made) return made.error();
  (*made)->target = std::move(target);
  return Errno::success;
}

uint64_t rights_to(const TreeNode& file, uint64_t asked) {
  const bool writes = (asked & kRightWrite) != 0;
  const bool reads = (asked & kRightRead) != 0 || !writes;
  return (kRightsToReadFile & ~(reads ? 0 : kRightRead)) |
         (file.writable ? kRightsToChangeFile & ~(writes ? 0 : kRightWrite) : 0);
}

std::expected<ProgramDescriptor, Errno> open_file(Call& call, const OpenDirectory& from,
                                                  const TreeNodePtr& file, const OpenOptions& how) {
  const bool truncates = (how.flags & kTruncate) != 0;
  if ((truncates || (how.rights & kRightWrite) != 0) && !file->writable) {
    return std::unexpected(Errno::read_only);
  }
  if (truncates && (from.rights & kRightPathSetSize) == 0) {
    return std::unexpected(Errno::not_capable);
  }
  if (truncates) {
    if (const Result<> cut = mutable_tree(call).resize(*file, 0); !cut)
      stop_on_file_error(call, cut.error());
  }
  return OpenFile{.location = file,
                  .rights = rights_to(*file, how.rights),
                  .flags = static_cast<uint16_t>(how.state)};
}

}  // namespace

FileTree& mutable_tree(Call& call) {
  call.wasi.files->set_time(realtime_ns(call));
  return *call.wasi.files;
}

void stop_on_file_error(Call& call, const Error& error) {
  if (error.code == Code::too_large) return call.stop(RunStatus::output_too_large, error.message);
  if (error.code == Code::unavailable) return call.stop(RunStatus::handed_back, error.message);
  call.stop(RunStatus::node_error,
            "this machine cannot store the program's files: " + error.message);
}

OpenDirectory open_directory(TreeNodePtr node, std::string name) {
  constexpr uint64_t kAll = kRightsToReadDirectory | kRightsToChangeDirectory;
  return {.location = std::move(node),
          .name = std::move(name),
          .rights = kAll,
          .inheritable_rights = kAll | kRightsToReadFile | kRightsToChangeFile};
}

std::expected<FileTree::Place, Errno> find_in_tree(Call& call, uint32_t fd,
                                                   FileTree::LastLink last_link, uint32_t pointer,
                                                   uint32_t size) {
  const auto* directory = open_as<OpenDirectory>(call, fd);
  if (directory == nullptr) {
    return std::unexpected(descriptor_error(call, fd, Errno::not_a_directory));
  }
  if (!in_tree(directory->location)) return std::unexpected(Errno::read_only);
  VCP_TRY_ASSIGN(const auto path, load_path(call, pointer, size));
  auto place = FileTree::find(std::get<TreeNodePtr>(directory->location), path, last_link);
  if (!place && path == "dev/null" && !call.invocation.dev_null) call.shortages.dev_null = true;
  return place;
}

std::expected<ProgramDescriptor, Errno> open_in_tree(Call& call, uint32_t fd,
                                                     const FileTree::Place& place,
                                                     const OpenOptions& how) {
  const bool creates = (how.flags & kCreate) != 0;
  const bool wants_directory = (how.flags & kDirectory) != 0;
  const auto& from = *open_as<OpenDirectory>(call, fd);
  if (!place.node) {
    if (!creates) return std::unexpected(Errno::no_such_file);
    if (wants_directory) return std::unexpected(Errno::invalid);
    if (!may_add(call, place)) return std::unexpected(Errno::success);
    const auto made = mutable_tree(call).make(place, FileType::regular);
    return made ? open_file(call, from, *made, how) : std::unexpected(made.error());
  }
  if (creates && (how.flags & kExclusive) != 0) return std::unexpected(Errno::exists);
  if (place.node->is(FileType::link)) return std::unexpected(Errno::too_many_links);
  if (!place.node->is(FileType::directory)) {
    if (wants_directory) return std::unexpected(Errno::not_a_directory);
    return open_file(call, from, place.node, how);
  }
  const bool changes = (how.flags & (kCreate | kTruncate)) != 0 || (how.rights & kRightWrite) != 0;
  if (changes) return std::unexpected(Errno::is_a_directory);
  return open_directory(place.node);
}

std::expected<std::string, Errno> link_target_in_tree(Call& call, uint32_t fd, uint32_t pointer,
                                                      uint32_t size) {
  VCP_TRY_ASSIGN(const auto place, find_in_tree(call, fd, FileTree::LastLink::keep, pointer, size));
  if (!place.node) return std::unexpected(Errno::no_such_file);
  if (!place.node->is(FileType::link)) return std::unexpected(Errno::invalid);
  return place.node->target;
}

Errno fd_filestat_set_times(Call& call, uint32_t fd, uint64_t accessed, uint64_t modified,
                            uint32_t which) {
  if (stream_of(call, fd) >= 0) return Errno::not_capable;
  const Location* location = location_of(call, fd);
  if (location == nullptr) return Errno::bad_descriptor;
  if (!in_tree(*location)) return Errno::read_only;
  return set_times(call, *std::get<TreeNodePtr>(*location), accessed, modified, which);
}

Errno path_filestat_set_times(Call& call, uint32_t fd, uint32_t lookup, uint32_t pointer,
                              uint32_t size, uint64_t accessed, uint64_t modified, uint32_t which) {
  const auto place = find_in_tree(call, fd, last_link(lookup), pointer, size);
  if (!place) return place.error();
  if (!place->node) return Errno::no_such_file;
  return set_times(call, *place->node, accessed, modified, which);
}

Errno path_create_directory(Call& call, uint32_t fd, uint32_t pointer, uint32_t size) {
  return make(call, find_in_tree(call, fd, kChange, pointer, size), FileType::directory);
}

Errno path_symlink(Call& call, uint32_t target, uint32_t target_size, uint32_t fd, uint32_t pointer,
                   uint32_t size) {
  const auto place = find_in_tree(call, fd, kChange, pointer, size);
  if (!place) return place.error();
  const auto leads = load_path(call, target, target_size);
  if (!leads) return leads.error();
  if (leads->empty()) return Errno::no_such_file;
  if (leads->front() == '/') return Errno::not_permitted;  // absolute links never resolve
  return make(call, place, FileType::link, *leads);
}

Errno path_link(Call& call, uint32_t from, uint32_t lookup, uint32_t from_pointer,
                uint32_t from_size, uint32_t to, uint32_t to_pointer, uint32_t to_size) {
  const auto source = find_in_tree(call, from, FileTree::LastLink::keep, from_pointer, from_size);
  if (!source) return source.error();
  const auto place = find_in_tree(call, to, kChange, to_pointer, to_size);
  if (!place) return place.error();
  if ((lookup & kFollowLinks) != 0) return Errno::invalid;
  if (!source->node) return Errno::no_such_file;
  if (!may_add(call, *place)) return Errno::success;
  const Errno error = mutable_tree(call).link(source->node, *place);
  if (error == Errno::no_space && call.wasi.files->has_room_for_names()) {
    call.shortages.scratch_space = true;
  }
  if (error == Errno::success) check_space(call);
  return error;
}

Errno path_rename(Call& call, uint32_t from, uint32_t from_pointer, uint32_t from_size, uint32_t to,
                  uint32_t to_pointer, uint32_t to_size) {
  const auto source = find_in_tree(call, from, kChange, from_pointer, from_size);
  if (!source) return source.error();
  auto place = find_in_tree(call, to, kChange, to_pointer, to_size);
  if (!place) return place.error();
  if (const std::size_t names = call.wasi.files->names_changing_area(*source, *place); names > 0) {
    if (call.charge(names * kGasPerMovedName)) call.check_time();
    if (call.stopped()) return Errno::success;
  }
  const Errno error = mutable_tree(call).rename(*source, *place);
  place->node.reset();  // A replaced file counts for as long as there is a reference to it.
  if (error == Errno::no_space) call.shortages.scratch_space = true;
  if (error == Errno::success) check_space(call);
  return error;
}

Errno path_remove_directory(Call& call, uint32_t fd, uint32_t pointer, uint32_t size) {
  const auto place = find_in_tree(call, fd, kChange, pointer, size);
  return place ? mutable_tree(call).remove(*place, true) : place.error();
}

Errno path_unlink_file(Call& call, uint32_t fd, uint32_t pointer, uint32_t size) {
  const auto place = find_in_tree(call, fd, kChange, pointer, size);
  return place ? mutable_tree(call).remove(*place, false) : place.error();
}

}  // namespace vcp::wasm::wasi
