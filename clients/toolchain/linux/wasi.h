// SPDX-License-Identifier: Apache-2.0
// The WASI functions that stand in for Linux. They take 32-bit addresses and sizes, so wasi-libc's
// declarations do not fit a program with 64-bit pointers.
#pragma once
#include <stdint.h>

typedef uint32_t Address;
#define AT(pointer) ((Address)(uintptr_t)(pointer))

typedef struct {
  Address start;
  uint32_t size;
} WasiBuffer;
typedef struct {
  uint64_t device, inode;
  uint8_t type;
  uint64_t links, size, accessed, modified, changed;
} WasiStatus;
typedef struct {
  uint64_t next, inode;
  uint32_t name_size;
  uint8_t type;
} WasiEntry;
typedef struct {
  uint64_t user, kind, clock, nanoseconds, precision, flags;
} WasiTimeout;

enum { WASI_DIRECTORY = 3, WASI_FILE = 4, WASI_LINK = 7 };
enum { WASI_CREATE = 1, WASI_ONLY_DIRECTORY = 2, WASI_EXCLUSIVE = 4, WASI_TRUNCATE = 8 };
enum {
  WASI_ALL_RIGHTS = (1 << 28) - 1,
  WASI_READ_RIGHTS = 1 << 1,
  WASI_WRITE_RIGHTS = 1 | 1 << 6 | 1 << 8 | 1 << 22
};
enum { WASI_SET_TIME = 1, WASI_SET_TO_NOW = 2 };

#define WASI(name) \
  __attribute__((import_module("wasi_snapshot_preview1"), import_name(#name))) wasi_##name

// clang-format off
int WASI(args_sizes_get)(Address count, Address size);
int WASI(args_get)(Address list, Address text);
int WASI(environ_sizes_get)(Address count, Address size);
int WASI(environ_get)(Address list, Address text);
int WASI(clock_time_get)(int clock, uint64_t precision, Address time);
int WASI(poll_oneoff)(Address timeouts, Address events, int count, Address done);
int WASI(random_get)(Address buffer, int size);
_Noreturn void WASI(proc_exit)(int code);

int WASI(fd_close)(int file);
int WASI(fd_fdstat_set_flags)(int file, int appends);
int WASI(fd_filestat_get)(int file, Address status);
int WASI(fd_filestat_set_size)(int file, uint64_t size);
int WASI(fd_pread)(int file, Address buffers, int count, uint64_t offset, Address done);
int WASI(fd_prestat_get)(int file, Address kind_and_name_size);
int WASI(fd_pwrite)(int file, Address buffers, int count, uint64_t offset, Address done);
int WASI(fd_read)(int file, Address buffers, int count, Address done);
int WASI(fd_readdir)(int file, Address buffer, int size, uint64_t from, Address done);
int WASI(fd_seek)(int file, int64_t offset, int whence, Address position);
int WASI(fd_write)(int file, Address buffers, int count, Address done);

int WASI(path_create_directory)(int root, Address path, int size);
int WASI(path_filestat_get)(int root, int follow, Address path, int size, Address status);
int WASI(path_filestat_set_times)(int root, int follow, Address path, int size, uint64_t accessed,
                                  uint64_t modified, int flags);
int WASI(path_link)(int root, int follow, Address path, int size, int new_root, Address new_path,
                    int new_size);
int WASI(path_open)(int root, int follow, Address path, int size, int flags, uint64_t rights,
                    uint64_t inherited_rights, int appends, Address file);
int WASI(path_readlink)(int root, Address path, int size, Address buffer, int room, Address done);
int WASI(path_remove_directory)(int root, Address path, int size);
int WASI(path_rename)(int root, Address path, int size, int new_root, Address new_path,
                      int new_size);
int WASI(path_symlink)(Address target, int target_size, int root, Address path, int size);
int WASI(path_unlink_file)(int root, Address path, int size);
// clang-format on
