// SPDX-License-Identifier: Apache-2.0
// Linux's system calls, on top of WASI. Like Linux's, the functions return a negated errno.
// system_calls.c includes all parts, so that their names stay out of the program's way.
#pragma once
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "trap.h"
#include "wasi.h"

enum { BILLION = 1000000000, DIGITS_BYTES = 24 };

static long from_wasi(int error) {
  static const unsigned char numbers[] = {
      [2] = EACCES,   [8] = EBADF,         [10] = EBUSY,   [20] = EEXIST, [21] = EFAULT,
      [22] = EFBIG,   [25] = EILSEQ,       [28] = EINVAL,  [31] = EISDIR, [32] = ELOOP,
      [33] = EMFILE,  [37] = ENAMETOOLONG, [44] = ENOENT,  [48] = ENOMEM, [51] = ENOSPC,
      [54] = ENOTDIR, [55] = ENOTEMPTY,    [58] = ENOTSUP, [63] = EPERM,  [69] = EROFS,
      [70] = ESPIPE,  [75] = EXDEV,        [76] = EACCES};
  if (error == 0) return 0;
  const int number = error < sizeof numbers && numbers[error] ? numbers[error] : EIO;
  // Few programs check their writes.
  if (number == ENOSPC) TRAP("the scratch space is full; raise --scratch-mb");
  return -number;
}

/// Does without printf, which not every program has. The buffer must be filled with zeros.
static const char* digits_of(unsigned long number, char buffer[DIGITS_BYTES]) {
  char* first = buffer + DIGITS_BYTES - 1;
  do *--first = '0' + number % 10;
  while (number /= 10);
  return first;
}

static struct timespec to_timespec(uint64_t nanoseconds) {
  return (struct timespec){nanoseconds / BILLION, nanoseconds % BILLION};
}

static uint64_t to_nanoseconds(struct timespec time) {
  return time.tv_sec * BILLION + time.tv_nsec;
}
