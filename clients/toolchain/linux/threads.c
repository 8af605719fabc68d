// SPDX-License-Identifier: Apache-2.0
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/mman.h>

#include "pthread_impl.h"
#include "thread_locals.h"
#include "trap.h"

typedef struct Thread {
  struct Thread* next;
  int (*function)(void*);
  void* argument;
  struct pthread* self;
} Thread;

static Thread* unstarted;
static jmp_buf* end_of_thread;  ///< Null in the main thread.

static void check_all_started(void) {
  if (unstarted)
    TRAP("the program never waited for a thread from pthread_create, so that thread did not run");
}

__attribute__((constructor(1))) static void start_threads(void) { atexit(check_all_started); }

int __clone(int (*function)(void*), void* stack, int flags, void* argument, ...) {
  static int last_id = 1;
  if (!(flags & CLONE_THREAD)) UNSUPPORTED("clone");
  Thread** last = &unstarted;
  while (*last) last = &(*last)->next;
  va_list rest;
  va_start(rest, argument);
  *va_arg(rest, int*) = ++last_id;
  *last = malloc(sizeof **last);
  **last = (Thread){NULL, function, argument, va_arg(rest, struct pthread*)};
  va_end(rest);
  return last_id;
}

bool __vcp_run_thread(const void* awaited) {
  if (!unstarted) return false;
  Thread** link = &unstarted;
  while (*link && awaited != &(*link)->self->detach_state) link = &(*link)->next;
  if (!*link) link = &unstarted;
  const Thread thread = **link;
  free(*link);
  *link = thread.next;

  void* const outer_thread = __vcp_thread;
  const uintptr_t outer_locals = __vcp_locals_offset;
  jmp_buf* const outer_end = end_of_thread;
  sigset_t outer_mask;
  pthread_sigmask(SIG_SETMASK, NULL, &outer_mask);

  jmp_buf end;
  __vcp_thread = thread.self;
  end_of_thread = &end;
  __vcp_locals_offset = __vcp_create_locals();
  if (!setjmp(end)) thread.function(thread.argument);

  __vcp_thread = outer_thread;
  end_of_thread = outer_end;
  __vcp_destroy_locals(__vcp_locals_offset);
  __vcp_locals_offset = outer_locals;
  pthread_sigmask(SIG_SETMASK, &outer_mask, NULL);
  return true;
}

_Noreturn void __vcp_end_thread(void) {
  __thread_list_lock = 0;  // musl leaves this to the kernel.
  if (end_of_thread) longjmp(*end_of_thread, 1);
  while (__vcp_run_thread(NULL)) continue;
  exit(0);
}

void __unmapself(void* start, size_t size) {
  munmap(start, size);
  __vcp_end_thread();
}
