// SPDX-License-Identifier: Apache-2.0
// Adapts a C library with 64-bit pointers and sizes to WASI, whose calls have 32-bit ones. The
// linker sends calls of NAME to __wrap_NAME, and calls of __real_NAME to the library's NAME.
#include <stdint.h>
#include <wasi/api.h>

#define WRAP(name, ...)                           \
  __typeof__(__wasi_##name) __real___wasi_##name; \
  __wasi_errno_t __wrap___wasi_##name(__VA_ARGS__)

// The host writes only the lower half of a size, so each wrapper first clears its results.

WRAP(args_sizes_get, size_t* count, size_t* size) {
  *count = *size = 0;
  return __real___wasi_args_sizes_get(count, size);
}

WRAP(environ_sizes_get, size_t* count, size_t* size) {
  *count = *size = 0;
  return __real___wasi_environ_sizes_get(count, size);
}

WRAP(fd_readdir, __wasi_fd_t file, uint8_t* buffer, size_t size, __wasi_dircookie_t cookie,
     size_t* used) {
  *used = 0;
  return __real___wasi_fd_readdir(file, buffer, size, cookie, used);
}

WRAP(path_readlink, __wasi_fd_t directory, const char* path, uint8_t* buffer, size_t size,
     size_t* used) {
  *used = 0;
  return __real___wasi_path_readlink(directory, path, buffer, size, used);
}

WRAP(poll_oneoff, const __wasi_subscription_t* in, __wasi_event_t* out, size_t size, size_t* used) {
  *used = 0;
  return __real___wasi_poll_oneoff(in, out, size, used);
}

WRAP(fd_prestat_get, __wasi_fd_t file, __wasi_prestat_t* result) {
  uint32_t narrow[2] = {0};
  const __wasi_errno_t error = __real___wasi_fd_prestat_get(file, (void*)narrow);
  *result = (__wasi_prestat_t){.tag = (uint8_t)narrow[0], .u.dir.pr_name_len = narrow[1]};
  return error;
}

/// Widens a list of 32-bit pointers in place. The library allocated it filled with zeros.
static __wasi_errno_t widen(__wasi_errno_t error, uint8_t** list) {
  typedef uint32_t __attribute__((may_alias)) Address;
  const Address* narrow = (const void*)list;
  size_t count = 0;
  while (narrow[count] != 0) ++count;
  while (count-- > 0) list[count] = (uint8_t*)(uintptr_t)narrow[count];
  return error;
}

WRAP(args_get, uint8_t** list, uint8_t* text) {
  return widen(__real___wasi_args_get(list, text), list);
}

WRAP(environ_get, uint8_t** list, uint8_t* text) {
  return widen(__real___wasi_environ_get(list, text), list);
}

/// Narrows a list of buffers into `narrow`, which has two elements for each.
static const void* narrowed(const void* buffers, size_t count, uint32_t* narrow, size_t* done) {
  const __wasi_iovec_t* wide = buffers;
  for (size_t i = 0; i < count; ++i) {
    narrow[2 * i] = (uint32_t)(uintptr_t)wide[i].buf;
    narrow[2 * i + 1] = (uint32_t)wide[i].buf_len;
  }
  *done = 0;
  return narrow;
}

WRAP(fd_read, __wasi_fd_t file, const __wasi_iovec_t* buffers, size_t count, size_t* done) {
  uint32_t narrow[2 * count + 1];
  return __real___wasi_fd_read(file, narrowed(buffers, count, narrow, done), count, done);
}

WRAP(fd_write, __wasi_fd_t file, const __wasi_ciovec_t* buffers, size_t count, size_t* done) {
  uint32_t narrow[2 * count + 1];
  return __real___wasi_fd_write(file, narrowed(buffers, count, narrow, done), count, done);
}

WRAP(fd_pread, __wasi_fd_t file, const __wasi_iovec_t* buffers, size_t count, uint64_t offset,
     size_t* done) {
  uint32_t narrow[2 * count + 1];
  return __real___wasi_fd_pread(file, narrowed(buffers, count, narrow, done), count, offset, done);
}

WRAP(fd_pwrite, __wasi_fd_t file, const __wasi_ciovec_t* buffers, size_t count, uint64_t offset,
     size_t* done) {
  uint32_t narrow[2 * count + 1];
  return __real___wasi_fd_pwrite(file, narrowed(buffers, count, narrow, done), count, offset, done);
}
