// SPDX-License-Identifier: Apache-2.0
// The start and end of the process, and its limits.
#pragma once
#include <sys/resource.h>
#include <sys/time.h>

#include "exec.h"
#include "libc.h"
#include "pthread_impl.h"

void* __vcp_thread;
int __vcp_argc;
char** __vcp_argv;
extern char** __environ;

int __set_thread_area(void* thread) {
  __vcp_thread = thread;
  return 0;
}

static char** read_strings(int (*get_sizes)(Address, Address), int (*get)(Address, Address),
                           int* count) {
  uint32_t size;
  get_sizes(AT(count), AT(&size));
  Address narrow[*count + 1];
  get(AT(narrow), AT(malloc(size)));
  char** list = calloc(*count + 1, sizeof *list);
  for (int i = 0; i < *count; ++i) list[i] = (char*)(uintptr_t)narrow[i];
  return list;
}

void __vcp_start_process(void) {
  static size_t no_auxiliary_values[38];
  libc.auxv = no_auxiliary_values;
  __init_tls(no_auxiliary_values);
  __environ = read_strings(wasi_environ_sizes_get, wasi_environ_get, &(int){0});
  __vcp_argv = read_strings(wasi_args_sizes_get, wasi_args_get, &__vcp_argc);
  start_file_system();
  start_exec(__vcp_argv);
  __progname = __progname_full = __vcp_argv[0];
  errno = 0;
}

static _Noreturn void end_process(int code) {
  // The lowest addresses are the far end of the stack, where Linux would have ended the program.
  for (volatile uintptr_t address = 0; address < 1024; address += sizeof(long)) {
    if (*(const long*)address != 0) TRAP("the program wrote through a null pointer");
  }
  check_that_input_was_seen();
  end_exec();
  keep_written_files();
  wasi_proc_exit(code & 0xFF);
}

/// Programs seed their generators with this, so it follows from the task's seed.
static long process_id(void) {
  static uint32_t random;
  if (random == 0) wasi_random_get(AT(&random), sizeof random);
  return 2 + random % 4000000;
}

extern char __stack_high[];  ///< The linker puts the stack between address 0 and this.

/// Only the task's limits are enforced, so a program must not count on a signal from its own.
static long use_limit(int resource, const struct rlimit* wanted, struct rlimit* old) {
  if (wanted && resource == RLIMIT_CPU && wanted->rlim_cur != RLIM_INFINITY)
    UNSUPPORTED("setrlimit with RLIMIT_CPU");
  const rlim_t limit = resource == RLIMIT_STACK    ? (rlim_t)__stack_high
                       : resource == RLIMIT_NOFILE ? MAX_DESCRIPTORS
                                                   : RLIM_INFINITY;
  if (old) *old = (struct rlimit){limit, RLIM_INFINITY};
  return 0;
}

static long set_timer(const struct itimerval* wanted, struct itimerval* old) {
  if (wanted && timerisset(&wanted->it_value)) UNSUPPORTED("setitimer");
  if (old) *old = (struct itimerval){};
  return 0;
}
