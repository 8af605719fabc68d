// SPDX-License-Identifier: Apache-2.0

#include <algorithm>
#include <expected>
#include <string>
#include <utility>

#include "shared_file.hpp"
#include "tree.hpp"

namespace vcp::wasm::wasi {
namespace {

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
  if (size >= kMaxPathBytes) return std::unexpected(Errno::name_too_long);
  if (!call.in_memory(pointer, size)) return std::unexpected(Errno::fault);
  std::string path(call.read(pointer, size));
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
  const auto* directory = open_as<OpenDirectory>(call, fd);
  if (directory == nullptr) return descriptor_error(call, fd, Errno::not_a_directory);
  if ((flags & (kCreate | kTruncate)) != 0 || (rights & kRightWrite) != 0) return Errno::read_only;
  auto opened = shared_file(directory->location)
                    .open(call, {lookup, pointer, size}, (flags & kDirectory) != 0);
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
  const auto* directory = open_as<OpenDirectory>(call, fd);
  if (directory == nullptr) return descriptor_error(call, fd, Errno::not_a_directory);
  const auto state = shared_file(directory->location).state_of(call, {lookup, pointer, size});
  return state ? store_result(call, result, *state) : state.error();
}

Errno path_readlink(Call& call, uint32_t fd, uint32_t pointer, uint32_t size, uint32_t buffer,
                    uint32_t room, uint32_t result) {
  const auto* directory = open_as<OpenDirectory>(call, fd);
  if (directory == nullptr) return descriptor_error(call, fd, Errno::not_a_directory);
  const auto target = in_tree(directory->location)
                          ? link_target_in_tree(call, fd, pointer, size)
                          : shared_file(directory->location).link_target(call, {0, pointer, size});
  if (!target) return target.error();
  if (!call.in_memory(buffer, room)) return Errno::fault;
  // Linux refuses an empty buffer.
  if (room == 0 && !in_tree(directory->location)) return Errno::invalid;
  const auto part = std::string_view(*target).substr(0, room);
  if (!call.charge(part.size())) return Errno::success;
  call.write(buffer, part);
  return store_result(call, result, static_cast<uint32_t>(part.size()));
}

}  // namespace vcp::wasm::wasi
