// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <cstring>
#include <expected>
#include <string>
#include <type_traits>
#include <variant>
#include <vector>

#include "call/call.hpp"
#include "types.hpp"

/// The functions of WASI preview 1, with the names and types from its witx files. Pointers refer to
/// the program's memory. A function that stops the call may return any value, because the program
/// never sees it.
namespace vcp::wasm::wasi {

/// Long-running host functions check the deadline each time they have processed this many bytes.
inline constexpr uint32_t kChunkBytes = 1 << 20;

/// Copies `value` into the program's memory at `pointer`. Returns false if that is out of bounds.
template <class T>
[[nodiscard]] bool store(const Call& call, uint32_t pointer, const T& value) {
  static_assert(std::has_unique_object_representations_v<T>, "padding would not be deterministic");
  if (!call.in_memory(pointer, sizeof value)) return false;
  call.write(pointer, {reinterpret_cast<const char*>(&value), sizeof value});
  return true;
}

template <class T>
[[nodiscard]] Errno store_result(const Call& call, uint32_t pointer, const T& value) {
  return store(call, pointer, value) ? Errno::success : Errno::fault;
}

/// A buffer in the program's memory (`ciovec` and `iovec`).
struct IoVector {
  uint32_t pointer;
  uint32_t size;
};

/// Reads the array of I/O vectors at `pointer`, ignoring all but the first 1,024 (IOV_MAX). Returns
/// false if the array or any of its buffers is out of bounds.
[[nodiscard]] bool load_vectors(const Call& call, uint32_t pointer, uint32_t count,
                                std::vector<IoVector>& vectors);

/// Reads a path from the program's memory and charges gas for it. Callers first check that the
/// descriptor it is relative to is a directory.
[[nodiscard]] std::expected<std::string, Errno> load_path(Call& call, uint32_t pointer,
                                                          uint32_t size);

/// The `lookupflags` bit for following a symlink at the end of a path.
inline constexpr uint32_t kFollowLinks = 1;

/// Returns the entry for `fd` if it is a T, or null otherwise.
template <class T>
[[nodiscard]] auto* open_as(auto& call, uint32_t fd) {
  auto& descriptors = call.wasi.descriptors;
  return fd < descriptors.size() ? std::get_if<T>(&descriptors[fd]) : nullptr;
}

/// Returns the standard stream (0, 1 or 2) that `fd` refers to, or -1 if it is not a stream.
[[nodiscard]] int stream_of(const Call& call, uint32_t fd);

/// Returns `error` if `fd` is open, and `bad_descriptor` otherwise.
[[nodiscard]] Errno descriptor_error(const Call& call, uint32_t fd, Errno error);

/// Returns the file or directory that `fd` refers to, or null if it is neither.
[[nodiscard]] const Location* location_of(const Call& call, uint32_t fd);

/// Returns the current size of the file in bytes.
[[nodiscard]] uint64_t size_of(const OpenFile& file);

/// Returns true if `location` is in the program's FileTree rather than on the host.
[[nodiscard]] inline bool in_tree(const Location& location) {
  return std::holds_alternative<std::shared_ptr<TreeNode>>(location);
}

// Arguments, environment and exit.
Errno args_get(Call& call, uint32_t pointers, uint32_t buffer);
Errno args_sizes_get(Call& call, uint32_t count, uint32_t bytes);
Errno environ_get(Call& call, uint32_t pointers, uint32_t buffer);
Errno environ_sizes_get(Call& call, uint32_t count, uint32_t bytes);
Errno proc_raise(Call&, uint32_t);
void proc_exit(Call& call, uint32_t code);

/// Returns the time of the realtime clock, without advancing it.
[[nodiscard]] uint64_t realtime_ns(Call& call);

// Time and randomness.
Errno clock_res_get(Call& call, uint32_t clock, uint32_t result);
Errno clock_time_get(Call& call, uint32_t clock, uint64_t, uint32_t result);
Errno random_get(Call& call, uint32_t buffer, uint32_t size);
Errno poll_oneoff(Call& call, uint32_t in, uint32_t out, uint32_t count, uint32_t result);
Errno sched_yield(Call&);

// Operations on any kind of descriptor.
Errno fd_fdstat_get(Call& call, uint32_t fd, uint32_t result);
Errno fd_filestat_get(Call& call, uint32_t fd, uint32_t result);
Errno fd_close(Call& call, uint32_t fd);
Errno fd_renumber(Call& call, uint32_t from, uint32_t to);
Errno fd_fdstat_set_flags(Call& call, uint32_t fd, uint32_t flags);
Errno fd_fdstat_set_rights(Call& call, uint32_t fd, uint64_t rights, uint64_t inheritable_rights);
Errno fd_sync(Call& call, uint32_t fd);

// The standard streams.
Errno read_input(Call& call, uint32_t pointer, uint32_t count, uint32_t result);
Errno write_output(Call& call, int stream, uint32_t pointer, uint32_t count, uint32_t result);

// File contents.
Errno fd_write(Call& call, uint32_t fd, uint32_t pointer, uint32_t count, uint32_t result);
Errno fd_read(Call& call, uint32_t fd, uint32_t pointer, uint32_t count, uint32_t result);
Errno fd_pread(Call& call, uint32_t fd, uint32_t pointer, uint32_t count, uint64_t offset,
               uint32_t result);
Errno fd_seek(Call& call, uint32_t fd, uint64_t offset, uint32_t whence, uint32_t result);
Errno fd_tell(Call& call, uint32_t fd, uint32_t result);
Errno fd_advise(Call& call, uint32_t fd, uint64_t, uint64_t, uint32_t);
Errno fd_allocate(Call& call, uint32_t fd, uint64_t offset, uint64_t size);
Errno fd_filestat_set_size(Call& call, uint32_t fd, uint64_t size);
Errno fd_pwrite(Call& call, uint32_t fd, uint32_t pointer, uint32_t count, uint64_t offset,
                uint32_t result);

// Preopened directories and directory listings.
Errno fd_prestat_get(Call& call, uint32_t fd, uint32_t result);
Errno fd_prestat_dir_name(Call& call, uint32_t fd, uint32_t pointer, uint32_t size);
Errno fd_readdir(Call& call, uint32_t fd, uint32_t pointer, uint32_t size, uint64_t cookie,
                 uint32_t result);

// Path lookups.
Errno path_open(Call& call, uint32_t fd, uint32_t lookup, uint32_t pointer, uint32_t size,
                uint32_t flags, uint64_t rights, uint64_t, uint32_t state, uint32_t result);
Errno path_filestat_get(Call& call, uint32_t fd, uint32_t lookup, uint32_t pointer, uint32_t size,
                        uint32_t result);
Errno path_readlink(Call& call, uint32_t fd, uint32_t pointer, uint32_t size, uint32_t buffer,
                    uint32_t room, uint32_t result);

// Changes to the entries and timestamps of the program's FileTree.
Errno fd_filestat_set_times(Call& call, uint32_t fd, uint64_t accessed, uint64_t modified,
                            uint32_t which);
Errno path_create_directory(Call& call, uint32_t fd, uint32_t pointer, uint32_t size);
Errno path_filestat_set_times(Call& call, uint32_t fd, uint32_t lookup, uint32_t pointer,
                              uint32_t size, uint64_t accessed, uint64_t modified, uint32_t which);
Errno path_link(Call& call, uint32_t from, uint32_t lookup, uint32_t from_pointer,
                uint32_t from_size, uint32_t to, uint32_t to_pointer, uint32_t to_size);
Errno path_remove_directory(Call& call, uint32_t fd, uint32_t pointer, uint32_t size);
Errno path_rename(Call& call, uint32_t from, uint32_t from_pointer, uint32_t from_size, uint32_t to,
                  uint32_t to_pointer, uint32_t to_size);
Errno path_symlink(Call& call, uint32_t target, uint32_t target_size, uint32_t fd, uint32_t pointer,
                   uint32_t size);
Errno path_unlink_file(Call& call, uint32_t fd, uint32_t pointer, uint32_t size);

// Sockets. Programs have none, so these always fail.
Errno sock_accept(Call& call, uint32_t fd, uint32_t, uint32_t);
Errno sock_recv(Call& call, uint32_t fd, uint32_t, uint32_t, uint32_t, uint32_t, uint32_t);
Errno sock_send(Call& call, uint32_t fd, uint32_t, uint32_t, uint32_t, uint32_t);
Errno sock_shutdown(Call& call, uint32_t fd, uint32_t);

}  // namespace vcp::wasm::wasi
