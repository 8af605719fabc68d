// SPDX-License-Identifier: Apache-2.0
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <expected>
#include <string>
#include <utility>

#include "files/beneath.hpp"
#include "host.hpp"
#include "tree.hpp"
#include "vcp/base/try.hpp"

namespace vcp::wasm::wasi {
namespace {

/// Limits on a program's open descriptors, including the standard streams. The limit is lower
/// without a FileTree, because each open host file uses one of this process's descriptors.
constexpr std::size_t kMaxDescriptors = 64;
constexpr std::size_t kMaxDescriptorsWithTree = 1'024;

/// A resolved host path. The descriptor is opened with O_PATH, which has no side effects on a
/// device or a pipe.
struct Found {
  Descriptor host;
  struct stat status{};
};

std::expected<Found, Errno> find(Call& call, uint32_t fd, uint32_t lookup, uint32_t pointer,
                                 uint32_t size) {
  const auto* directory = open_as<OpenDirectory>(call, fd);
  if (directory == nullptr) {
    return std::unexpected(descriptor_error(call, fd, Errno::not_a_directory));
  }
  VCP_TRY_ASSIGN(const auto path, load_path(call, pointer, size));
  LookupResult host =
      find_beneath(std::get<Descriptor>(directory->location), path, (lookup & kFollowLinks) != 0);
  if (!host) return std::unexpected(host_error(call, host.error()));
  Found found{std::move(*host)};
  if (fstat(found.host.get(), &found.status) != 0) return std::unexpected(host_error(call, errno));
  return found;
}

/// Opens a regular file or a directory. Fails for any other type.
std::expected<ProgramDescriptor, Errno> open_found(Call& call, Found found) {
  switch (file_type(found.status.st_mode)) {
    case FileType::directory:
      return OpenDirectory{.location = std::move(found.host)};
    case FileType::regular:
      break;
    case FileType::link:
      return std::unexpected(Errno::too_many_links);
    case FileType::unknown:
      return std::unexpected(Errno::not_capable);
  }
  // Without O_NONBLOCK, open would block while another process holds a lease on the file.
  Descriptor host(::open(path_of(found.host).c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (host.get() < 0) return std::unexpected(host_error(call, errno));
  return OpenFile{.location = std::move(host)};
}

/// Assigns `opened` the lowest free descriptor, as POSIX does, and stores the number at `result`.
Errno add(Call& call, ProgramDescriptor opened, uint32_t result) {
  auto& descriptors = call.wasi.descriptors;
  const auto free = std::ranges::find_if(descriptors, [](const ProgramDescriptor& descriptor) {
    return std::holds_alternative<std::monostate>(descriptor);
  });
  const auto number = static_cast<std::size_t>(free - descriptors.begin());
  const std::size_t most = call.wasi.files ? kMaxDescriptorsWithTree : kMaxDescriptors;
  if (number >= most) return Errno::too_many_descriptors;
  if (!store(call, result, static_cast<uint32_t>(number))) return Errno::fault;
  if (number == descriptors.size()) descriptors.emplace_back();
  descriptors[number] = std::move(opened);
  return Errno::success;
}

/// Returns true if `fd` is a directory in the program's FileTree.
bool is_tree_directory(const Call& call, uint32_t fd) {
  const auto* directory = open_as<OpenDirectory>(call, fd);
  return directory != nullptr && in_tree(directory->location);
}

}  // namespace

std::expected<std::string, Errno> load_path(Call& call, uint32_t pointer, uint32_t size) {
  if (size >= PATH_MAX) return std::unexpected(Errno::name_too_long);
  const uint8_t* source = call.memory_at(pointer, size);
  if (source == nullptr) return std::unexpected(Errno::fault);
  std::string path(reinterpret_cast<const char*>(source), size);
  if (path.contains('\0')) return std::unexpected(Errno::invalid);
  if (!call.charge(size)) return std::unexpected(Errno::success);
  return path;
}

Errno path_open(Call& call, uint32_t fd, uint32_t lookup, uint32_t pointer, uint32_t size,
                uint32_t flags, uint64_t rights, uint64_t, uint32_t state, uint32_t result) {
  if (is_tree_directory(call, fd)) {
    const auto place = find_in_tree(call, fd, last_link(lookup), pointer, size);
    if (!place) return place.error();
    auto opened =
        open_in_tree(call, fd, *place, {.flags = flags, .rights = rights, .state = state});
    return opened ? add(call, std::move(*opened), result) : opened.error();
  }
  if ((flags & (kCreate | kTruncate)) != 0 || (rights & kRightWrite) != 0) {
    return descriptor_error(
        call, fd,
        open_as<OpenDirectory>(call, fd) != nullptr ? Errno::read_only : Errno::not_a_directory);
  }
  auto found = find(call, fd, lookup, pointer, size);
  if (!found) return found.error();
  if ((flags & kDirectory) != 0 && !S_ISDIR(found->status.st_mode)) return Errno::not_a_directory;
  auto opened = open_found(call, std::move(*found));
  return opened ? add(call, std::move(*opened), result) : opened.error();
}

Errno path_filestat_get(Call& call, uint32_t fd, uint32_t lookup, uint32_t pointer, uint32_t size,
                        uint32_t result) {
  if (is_tree_directory(call, fd)) {
    const auto place = find_in_tree(call, fd, last_link(lookup), pointer, size);
    if (!place) return place.error();
    if (!place->node) return Errno::no_such_file;
    return store_result(call, result, place->node->state());
  }
  const auto found = find(call, fd, lookup, pointer, size);
  return found ? store_result(call, result, file_state(call, found->status)) : found.error();
}

/// Reads a host link only if its target is inside the directory. Other targets would leak
/// information about the host.
Errno path_readlink(Call& call, uint32_t fd, uint32_t pointer, uint32_t size, uint32_t buffer,
                    uint32_t room, uint32_t result) {
  if (is_tree_directory(call, fd))
    return read_link_in_tree(call, fd, pointer, size, buffer, room, result);
  const auto link = find(call, fd, 0, pointer, size);
  if (!link) return link.error();
  if (!S_ISLNK(link->status.st_mode)) return Errno::invalid;
  if (!find(call, fd, kFollowLinks, pointer, size)) return Errno::not_capable;
  uint8_t* target = call.memory_at(buffer, room);
  if (target == nullptr) return Errno::fault;
  const ssize_t length = readlinkat(link->host.get(), "", reinterpret_cast<char*>(target), room);
  if (length < 0) return host_error(call, errno);
  if (!call.charge(static_cast<uint64_t>(length))) return Errno::success;
  return store_result(call, result, static_cast<uint32_t>(length));
}

}  // namespace vcp::wasm::wasi
