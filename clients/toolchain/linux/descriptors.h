// SPDX-License-Identifier: Apache-2.0
// File descriptors. WASI cannot duplicate its own, so the program's numbers index a table.
#pragma once
#include <dirent.h>
#include <stddef.h>
#include <sys/uio.h>

#include "journal.h"

enum { MAX_DESCRIPTORS = 1024 };
enum { DEV_NULL = -1, DEV_ZERO = -2, DEV_RANDOM = -3, NO_HOST = INT_MAX };

typedef struct {
  int host;  ///< WASI's descriptor, or one of the devices.
  int flags;
  int references;
  bool was_read;
  uint64_t next_entry;
  char* path;  ///< Null for streams, pipes and devices.
  struct Pipe* pipe;
} File;

static void close_pipe(File* file);

// The second reference keeps them open, so that a trap can always write its message.
static File streams[] = {{0, O_RDONLY, 2}, {1, O_WRONLY, 2}, {2, O_WRONLY, 2}};
static File* descriptors[MAX_DESCRIPTORS] = {streams, streams + 1, streams + 2};
static bool was_input_measured;
// `vcp exec` leaves its own standard input alone until a run shows that the program needs it.
static bool is_input_withheld, is_local_input_a_pipe;

static File* file_of(unsigned descriptor) {
  return descriptor < MAX_DESCRIPTORS ? descriptors[descriptor] : NULL;
}

static long add_descriptor(File* file, unsigned lowest) {
  if (!file) return -EBADF;
  while (file_of(lowest)) ++lowest;
  if (lowest >= MAX_DESCRIPTORS) TRAP("the program opened too many files");
  descriptors[lowest] = file;
  ++file->references;
  return lowest;
}

static long add_file(int host, int flags, const char* path) {
  File* file = malloc(sizeof *file);
  *file = (File){.host = host, .flags = flags, .path = path ? strdup(path) : NULL};
  return add_descriptor(file, 0);
}

static void release_file(File* file) {
  if (--file->references > 0) return;
  if (file->pipe) close_pipe(file);
  if (file->path) wasi_fd_close(file->host);
  free(file->path);
  free(file);
}

static long close_descriptor(int descriptor) {
  File* file = file_of(descriptor);
  if (!file) return -EBADF;
  descriptors[descriptor] = NULL;
  release_file(file);
  return 0;
}

static long duplicate_onto(int from, unsigned to) {
  if (!file_of(from) || to >= MAX_DESCRIPTORS) return -EBADF;
  if (from == to) return to;
  close_descriptor(to);
  return add_descriptor(file_of(from), to);
}

/// Returns the error for a position in a stream, which may be a file on the user's machine.
static long refuse_position(const File* file, long error) {
  const bool is_output =
      file == streams + 1 || (file == streams + 2 && file->host == streams[1].host);
  if (is_output && is_journal_extended) note(FAILED_TO_SEEK, "");
  return error;
}

static long use_device(int device, bool writes, struct iovec part) {
  if (writes) return part.iov_len;
  if (device == DEV_NULL) return 0;
  if (device == DEV_ZERO) memset(part.iov_base, 0, part.iov_len);
  if (device == DEV_RANDOM) wasi_random_get(AT(part.iov_base), part.iov_len);
  return part.iov_len;
}

/// Reads or writes at `offset`, or at the file's position if that is null.
static long transfer(File* file, bool writes, const struct iovec* parts, int count,
                     const long* offset) {
  if (!file || (file->flags & O_ACCMODE) == (writes ? O_RDONLY : O_WRONLY)) return -EBADF;
  if (count < 0 || count > IOV_MAX) return -EINVAL;
  uint32_t done = 0;
  if (file->host < 0) {
    for (int i = 0; i < count; ++i) done += use_device(file->host, writes, parts[i]);
    return done;
  }
  if (file == streams && is_input_withheld) {
    note(WANTS_INPUT, "");
    wasi_proc_exit(0);
  }
  if (offset && !file->path && has_journal()) return refuse_position(file, -ESPIPE);
  WasiBuffer buffers[IOV_MAX];
  for (int i = 0; i < count; ++i)
    buffers[i] = (WasiBuffer){AT(parts[i].iov_base), parts[i].iov_len};
  // A task that traps has no files, so the log gets a copy.
  if (file == streams + 2 && has_journal()) wasi_fd_write(2, AT(buffers), count, AT(&done));
  long end;
  if (writes && offset && (file->flags & O_APPEND)) {  // Linux ignores the offset then.
    WasiStatus status;
    if (wasi_fd_filestat_get(file->host, AT(&status)) != 0) return -ESPIPE;
    end = status.size;
    offset = &end;
  }
  const int error =
      offset ? (writes ? wasi_fd_pwrite : wasi_fd_pread)(file->host, AT(buffers), count, *offset,
                                                         AT(&done))
             : (writes ? wasi_fd_write : wasi_fd_read)(file->host, AT(buffers), count, AT(&done));
  file->was_read |= !writes && done > 0;
  return from_wasi(error) ?: done;
}

/// Standard input is a pipe, so a program that goes by its size takes it for empty.
static void check_that_input_was_seen(void) {
  if (!was_input_measured || streams->was_read || streams->path || is_local_input_a_pipe) return;
  char byte;
  if (transfer(streams, false, &(struct iovec){&byte, 1}, 1, NULL) > 0) {
    TRAP("the program asked for the size of standard input, which is a pipe, ",
         "and read none of it; pass the input with --file");
  }
}

static long seek(File* file, long offset, int whence) {
  if (!file) return -EBADF;
  if (file == streams && is_local_input_a_pipe) return -ESPIPE;
  if (file->host < 0) return 0;
  if (file == streams && !file->path && file->was_read && whence == SEEK_SET) {
    TRAP("the program called rewind or fseek on standard input; pass the input with --file");
  }
  was_input_measured |= file == streams && whence == SEEK_END;
  if (!file->path) return refuse_position(file, -ESPIPE);
  if (file->flags & O_DIRECTORY) return file->next_entry = offset;
  long position;
  return from_wasi(wasi_fd_seek(file->host, offset, whence, AT(&position))) ?: position;
}

static mode_t mode_of(int type) {
  if (type == WASI_FILE) return S_IFREG | 0644;
  if (type == WASI_DIRECTORY) return S_IFDIR | 0755;
  return type == WASI_LINK ? S_IFLNK | 0777 : S_IFCHR | 0666;
}

static long convert_status(const WasiStatus* from, struct stat* to) {
  *to = (struct stat){.st_dev = 1,
                      .st_ino = from->inode,
                      .st_nlink = from->links,
                      .st_mode = mode_of(from->type),
                      .st_size = from->size,
                      .st_blksize = 4096,
                      .st_blocks = (from->size + 511) / 512,
                      .st_atim = to_timespec(from->accessed),
                      .st_mtim = to_timespec(from->modified),
                      .st_ctim = to_timespec(from->changed)};
  return 0;
}

static long file_status(const File* file, struct stat* result) {
  if (!file) return -EBADF;
  WasiStatus status;
  if (file->path)
    return from_wasi(wasi_fd_filestat_get(file->host, AT(&status)))
               ?: convert_status(&status, result);
  was_input_measured |= file == streams;
  *result = (struct stat){.st_ino = file->host,
                          .st_nlink = 1,
                          .st_mode = (file->host < 0 ? S_IFCHR : S_IFIFO) | 0666,
                          .st_blksize = 4096};
  return 0;
}

static long resize(const File* file, long size) {
  if (!file) return -EBADF;
  if (!file->path) return refuse_position(file, -EINVAL);
  return from_wasi(wasi_fd_filestat_set_size(file->host, size));
}

static long read_entry(File* file, struct dirent* result, size_t room) {
  if (!file) return -EBADF;
  if (room < sizeof *result) return -EINVAL;
  if (file->path) note(LISTED, file->path);
  struct {
    WasiEntry entry;
    char name[NAME_MAX];
  } found;
  uint32_t size;
  const int error =
      wasi_fd_readdir(file->host, AT(&found), sizeof found, file->next_entry, AT(&size));
  if (error != 0 || size == 0) return from_wasi(error);
  if (found.entry.name_size > NAME_MAX) return -ENAMETOOLONG;
  file->next_entry = found.entry.next;
  *result = (struct dirent){found.entry.inode, found.entry.next, sizeof *result,
                            IFTODT(mode_of(found.entry.type))};
  memcpy(result->d_name, found.name, found.entry.name_size);
  return sizeof *result;
}

/// Implements fcntl. Locks succeed, since no other process could hold one.
static long control(File* file, int command, long argument) {
  if (!file) return -EBADF;
  switch (command) {
    case F_DUPFD:
    case F_DUPFD_CLOEXEC:
      return add_descriptor(file, argument);
    case F_GETFL:
      return file->flags;
    case F_SETFL:
      file->flags ^= (file->flags ^ argument) & (O_APPEND | O_NONBLOCK);
      return file->path
                 ? from_wasi(wasi_fd_fdstat_set_flags(file->host, (argument & O_APPEND) != 0))
                 : 0;
    case F_GETLK:
      ((struct flock*)argument)->l_type = F_UNLCK;
      return 0;
    case F_GETFD:
    case F_SETFD:
    case F_SETLK:
    case F_SETLKW:
      return 0;
    default:
      return -EINVAL;
  }
}
