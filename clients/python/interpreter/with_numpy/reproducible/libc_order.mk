# SPDX-License-Identifier: Apache-2.0
# The C library's Makefile takes these sources in the order of the file system, which then decides
# the order of functions in an interpreter. The pinned interpreters were built with this order.

ORDER_src = fcntl posix_fallocate openat posix_fadvise _Exit poll sched_yield sleep faccessat \
  write lseek close pread ftruncate unlinkat fdatasync pwrite symlinkat fsync linkat read \
  readlinkat usleep pwritev readv writev preadv select pselect shutdown send getsockopt recv \
  fstatat futimens mkdirat utimensat fstat ioctl gettimeofday renameat nanosleep \
  CLOCK_MONOTONIC CLOCK_REALTIME time clock_gettime CLOCK_PROCESS_CPUTIME_ID clock_getres \
  clock_nanosleep CLOCK_THREAD_CPUTIME_ID errno readdir rewinddir seekdir closedir dirfd \
  fdclosedir telldir scandirat opendirat fdopendir
ORDER_sources = errno __wasilibc_fd_renumber chdir math-builtins fmin-fmax reallocarray \
  getcwd sbrk __main_void __wasilibc_tell posix __main_argc_argv environ isatty __wasilibc_real \
  __original_main __wasilibc_unlinkat __wasilibc_rmdirat __wasilibc_initialize_environ \
  __wasilibc_dt at_fdcwd truncate __wasilibc_environ abort preopens complex-builtins accept \
  getentropy
ORDER_clocks = times getrusage clock

# Lists the sources in a folder. Those that are not named above come last.
sources_in = $(call in_order,$(ORDER_$(notdir $1)),$(sort $(shell find $1 -name '*.c')))
in_order = $(foreach name,$1,$(filter %/$(name).c,$2)) $(filter-out $(patsubst %,\%/%.c,$1),$2)
