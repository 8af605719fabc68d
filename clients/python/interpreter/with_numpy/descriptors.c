// SPDX-License-Identifier: Apache-2.0
// Emulates os.dup, which WASI lacks, and with which numpy loads and saves files. A duplicate has
// the same number as its original, and the file is closed when both have been closed.
#include <Python.h>
#include <wasi/api.h>

enum { MAX_DUPLICATES = 64 };

static __wasi_fd_t duplicates[MAX_DUPLICATES];
static int count;

int __wrap__Py_dup(int file) {
  __wasi_fdstat_t status;
  errno = count == MAX_DUPLICATES ? EMFILE : __wasi_fd_fdstat_get(file, &status);
  if (errno != 0) {
    PyErr_SetFromErrno(PyExc_OSError);
    return -1;
  }
  return duplicates[count++] = file;
}

__wasi_errno_t __real___wasi_fd_close(__wasi_fd_t file);

__wasi_errno_t __wrap___wasi_fd_close(__wasi_fd_t file) {
  for (int i = 0; i < count; ++i) {
    if (duplicates[i] != file) continue;
    duplicates[i] = duplicates[--count];
    return 0;
  }
  return __real___wasi_fd_close(file);
}
