// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <bit>

#include "functions.hpp"

static_assert(std::endian::native == std::endian::little,
              "values are copied without byte swapping");

namespace vcp::wasm {

/// A function of functions.hpp as a type, from which an engine can derive its binding.
template <auto Function>
struct WasiFunction {};

/// Calls `visit(WasiFunction<F>(), name)` for all 46 functions of WASI preview 1. We implement them
/// ourselves to make them deterministic; docs/reference/sandbox.md describes their behaviour.
template <class Visit>
void for_each_wasi_function(const Visit& visit) {
  visit(WasiFunction<wasi::args_get>(), "args_get");
  visit(WasiFunction<wasi::args_sizes_get>(), "args_sizes_get");
  visit(WasiFunction<wasi::clock_res_get>(), "clock_res_get");
  visit(WasiFunction<wasi::clock_time_get>(), "clock_time_get");
  visit(WasiFunction<wasi::environ_get>(), "environ_get");
  visit(WasiFunction<wasi::environ_sizes_get>(), "environ_sizes_get");
  visit(WasiFunction<wasi::fd_advise>(), "fd_advise");
  visit(WasiFunction<wasi::fd_allocate>(), "fd_allocate");
  visit(WasiFunction<wasi::fd_close>(), "fd_close");
  visit(WasiFunction<wasi::fd_sync>(), "fd_datasync");
  visit(WasiFunction<wasi::fd_fdstat_get>(), "fd_fdstat_get");
  visit(WasiFunction<wasi::fd_fdstat_set_flags>(), "fd_fdstat_set_flags");
  visit(WasiFunction<wasi::fd_fdstat_set_rights>(), "fd_fdstat_set_rights");
  visit(WasiFunction<wasi::fd_filestat_get>(), "fd_filestat_get");
  visit(WasiFunction<wasi::fd_filestat_set_size>(), "fd_filestat_set_size");
  visit(WasiFunction<wasi::fd_filestat_set_times>(), "fd_filestat_set_times");
  visit(WasiFunction<wasi::fd_pread>(), "fd_pread");
  visit(WasiFunction<wasi::fd_prestat_dir_name>(), "fd_prestat_dir_name");
  visit(WasiFunction<wasi::fd_prestat_get>(), "fd_prestat_get");
  visit(WasiFunction<wasi::fd_pwrite>(), "fd_pwrite");
  visit(WasiFunction<wasi::fd_read>(), "fd_read");
  visit(WasiFunction<wasi::fd_readdir>(), "fd_readdir");
  visit(WasiFunction<wasi::fd_renumber>(), "fd_renumber");
  visit(WasiFunction<wasi::fd_seek>(), "fd_seek");
  visit(WasiFunction<wasi::fd_sync>(), "fd_sync");
  visit(WasiFunction<wasi::fd_tell>(), "fd_tell");
  visit(WasiFunction<wasi::fd_write>(), "fd_write");
  visit(WasiFunction<wasi::path_create_directory>(), "path_create_directory");
  visit(WasiFunction<wasi::path_filestat_get>(), "path_filestat_get");
  visit(WasiFunction<wasi::path_filestat_set_times>(), "path_filestat_set_times");
  visit(WasiFunction<wasi::path_link>(), "path_link");
  visit(WasiFunction<wasi::path_open>(), "path_open");
  visit(WasiFunction<wasi::path_readlink>(), "path_readlink");
  visit(WasiFunction<wasi::path_remove_directory>(), "path_remove_directory");
  visit(WasiFunction<wasi::path_rename>(), "path_rename");
  visit(WasiFunction<wasi::path_symlink>(), "path_symlink");
  visit(WasiFunction<wasi::path_unlink_file>(), "path_unlink_file");
  visit(WasiFunction<wasi::poll_oneoff>(), "poll_oneoff");
  visit(WasiFunction<wasi::proc_exit>(), "proc_exit");
  visit(WasiFunction<wasi::proc_raise>(), "proc_raise");
  visit(WasiFunction<wasi::random_get>(), "random_get");
  visit(WasiFunction<wasi::sched_yield>(), "sched_yield");
  visit(WasiFunction<wasi::sock_accept>(), "sock_accept");
  visit(WasiFunction<wasi::sock_recv>(), "sock_recv");
  visit(WasiFunction<wasi::sock_send>(), "sock_send");
  visit(WasiFunction<wasi::sock_shutdown>(), "sock_shutdown");
}

/// Preopens the invocation's file tree as `/`, after any shared directories. Stops the call if the
/// output storage cannot be created.
void open_tree(Call& call);

/// Returns the file system with which a command begins.
[[nodiscard]] Result<std::shared_ptr<FileTree>> make_tree(const Invocation& invocation);

}  // namespace vcp::wasm
