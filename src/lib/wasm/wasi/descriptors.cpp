// SPDX-License-Identifier: Apache-2.0
#include <cstddef>
#include <utility>

#include "files/file_tree.hpp"
#include "shared_file.hpp"

namespace vcp::wasm::wasi {
namespace {

/// Preview 1's `fdstat`. The standard streams report an unknown type. They are not terminals, so
/// libc buffers them, and not regular files, so programs do not seek in them.
struct DescriptorStat {
  uint64_t type_and_flags = 0;
  uint64_t rights = 0;
  uint64_t rights_inheriting = 0;
};
static_assert(sizeof(DescriptorStat) == 24 && offsetof(DescriptorStat, rights) == 8);

bool is_open(const Call& call, uint32_t fd) {
  const auto& descriptors = call.wasi.descriptors;
  return fd < descriptors.size() && !std::holds_alternative<std::monostate>(descriptors[fd]);
}

/// Narrows `rights` to `wanted`. Fails if that would add a right.
Errno reduce(uint64_t& rights, uint64_t wanted) {
  if ((wanted & ~rights) != 0) return Errno::not_capable;
  rights = wanted;
  return Errno::success;
}

}  // namespace

const Location* location_of(const Call& call, uint32_t fd) {
  if (const auto* file = open_as<OpenFile>(call, fd)) return &file->location;
  const auto* directory = open_as<OpenDirectory>(call, fd);
  return directory != nullptr ? &directory->location : nullptr;
}

uint64_t size_of(const OpenFile& file) {
  if (const auto* node = std::get_if<TreeNodePtr>(&file.location)) return (*node)->size();
  return shared_file(file.location).size();
}

int stream_of(const Call& call, uint32_t fd) {
  const auto* stream = open_as<Stream>(call, fd);
  return stream != nullptr ? stream->number : -1;
}

Errno descriptor_error(const Call& call, uint32_t fd, Errno error) {
  return is_open(call, fd) ? error : Errno::bad_descriptor;
}

Errno fd_fdstat_get(Call& call, uint32_t fd, uint32_t result) {
  DescriptorStat state;
  if (const int stream = stream_of(call, fd); stream >= 0) {
    state.rights = kRightPoll | (stream == 0 ? kRightRead : kRightWrite);
  } else if (const auto* file = open_as<OpenFile>(call, fd)) {
    const auto* node = std::get_if<std::shared_ptr<TreeNode>>(&file->location);
    const FileType type = node != nullptr ? (*node)->type : FileType::regular;
    state = {.type_and_flags = std::to_underlying(type) | uint64_t{file->flags} << 16,
             .rights = file->rights};
  } else if (const auto* directory = open_as<OpenDirectory>(call, fd)) {
    state = {.type_and_flags = std::to_underlying(FileType::directory),
             .rights = directory->rights,
             .rights_inheriting = directory->inheritable_rights};
  } else {
    return Errno::bad_descriptor;
  }
  return store_result(call, result, state);
}

Errno fd_filestat_get(Call& call, uint32_t fd, uint32_t result) {
  if (const int stream = stream_of(call, fd); stream >= 0) {
    return store_result(call, result, FileStat{.inode = static_cast<uint64_t>(stream)});
  }
  const Location* location = location_of(call, fd);
  if (location == nullptr) return Errno::bad_descriptor;
  if (const auto* node = std::get_if<TreeNodePtr>(location)) {
    return store_result(call, result, (*node)->state());
  }
  const auto state = shared_file(*location).state(call);
  return state ? store_result(call, result, *state) : state.error();
}

Errno fd_close(Call& call, uint32_t fd) {
  if (!is_open(call, fd)) return Errno::bad_descriptor;
  call.wasi.descriptors[fd] = std::monostate();
  return Errno::success;
}

Errno fd_renumber(Call& call, uint32_t from, uint32_t to) {
  if (!is_open(call, from) || !is_open(call, to)) return Errno::bad_descriptor;
  auto& descriptors = call.wasi.descriptors;
  descriptors[to] = std::exchange(descriptors[from], std::monostate());
  return Errno::success;
}

Errno fd_fdstat_set_flags(Call& call, uint32_t fd, uint32_t flags) {
  auto* file = open_as<OpenFile>(call, fd);
  if (file != nullptr && in_tree(file->location)) file->flags = static_cast<uint16_t>(flags);
  return descriptor_error(call, fd,
                          Errno::success);  // I/O never blocks here
}

Errno fd_fdstat_set_rights(Call& call, uint32_t fd, uint64_t rights, uint64_t inheritable_rights) {
  if (auto* file = open_as<OpenFile>(call, fd); file != nullptr && in_tree(file->location)) {
    return reduce(file->rights, rights);
  }
  auto* directory = open_as<OpenDirectory>(call, fd);
  if (directory == nullptr || !in_tree(directory->location)) {
    return descriptor_error(call, fd, Errno::not_capable);
  }
  uint64_t below = directory->inheritable_rights;
  if (const Errno error = reduce(below, inheritable_rights); error != Errno::success) return error;
  const Errno error = reduce(directory->rights, rights);
  if (error == Errno::success) directory->inheritable_rights = below;
  return error;
}

Errno fd_sync(Call& call, uint32_t fd) { return descriptor_error(call, fd, Errno::success); }

}  // namespace vcp::wasm::wasi
