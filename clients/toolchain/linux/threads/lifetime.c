// SPDX-License-Identifier: Apache-2.0
// Creates threads for musl, and ends them.
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/mman.h>

#include "../../glibc/allocator.h"
#include "../thread_locals.h"
#include "../trap.h"
#include "pthread_impl.h"
#include "scheduler.h"

/// Null in a program that throws no exceptions.
weak void __vcp_terminate_on_exception(void (*function)(void));

static Thread* newest = &__vcp_main_thread;

static void check_all_started(void) {
  for (const Thread* thread = __vcp_main_thread.next; thread; thread = thread->next) {
    if (!thread->has_started)
      TRAP("the program never waited for a thread from pthread_create, so that thread did not run",
           "; join it, or use the program's option that turns it off");
  }
}

__attribute__((constructor(1))) static void start_threads(void) { atexit(check_all_started); }

int __clone(int (*function)(void*), void* stack, int flags, void* argument, ...) {
  static int last_id = MAIN_THREAD;
  if (!(flags & CLONE_THREAD)) UNSUPPORTED("clone");
  va_list rest;
  va_start(rest, argument);
  *va_arg(rest, int*) = ++last_id;
  struct pthread* const self = va_arg(rest, struct pthread*);
  va_end(rest);

  Thread* const thread = __vcp_allocate(_Alignof(Thread), sizeof *thread);
  *thread = (Thread){.previous = newest,
                     .id = last_id,
                     .self = self,
                     .function = function,
                     .argument = argument,
                     .blocked_signals = __vcp_running->blocked_signals,
                     .thread_pointer = self};
  __vcp_create_stack(&thread->stack, (uintptr_t)self->stack - self->stack_size, (uintptr_t)stack);
  newest = newest->next = thread;
  __vcp_schedule(thread);
  return last_id;
}

/// Runs the function of any thread, including the main one.
_Noreturn void __vcp_run_thread(void (*function)(void)) {
  jmp_buf end;
  __vcp_running->end = &end;
  if (!setjmp(end))
    __vcp_terminate_on_exception ? __vcp_terminate_on_exception(function) : function();
  __vcp_running->end = NULL;
  __pthread_exit(__pthread_self()->result);
}

static void call_function(void) { __vcp_running->function(__vcp_running->argument); }

void __vcp_thread_main(void) {
  __vcp_locals_offset = __vcp_create_locals();
  __vcp_run_thread(call_function);
}

/// Runs the destructors of the thread's functions first, as glibc does.
_Noreturn void pthread_exit(void* result) {
  struct pthread* const self = __pthread_self();
  jmp_buf* const end = __vcp_running->end;
  if (!end) __pthread_exit(result);
  for (struct __ptcb* handler; (handler = self->cancelbuf);) {
    self->cancelbuf = handler->__next;
    handler->__f(handler->__x);
  }
  self->result = result;
  longjmp(*end, 1);
}

_Noreturn void __vcp_end_thread(void) {
  Thread* const thread = __vcp_running;
  // musl leaves this lock to the kernel. A joiner frees the stack once it is open.
  __thread_list_lock = 0;
  __vcp_requeue(&__thread_list_lock, NULL, INT_MAX);
  if (thread != &__vcp_main_thread) {
    thread->previous->next = thread->next;
    *(thread->next ? &thread->next->previous : &newest) = thread->previous;
    __vcp_leave_thread();
  }
  thread->awaited = "the end of all other threads";
  while (has_other_threads()) __vcp_wait(NULL, NEVER);
  exit(0);
}

void __vcp_destroy_thread(Thread* ended) {
  __vcp_destroy_locals(ended->locals);
  __vcp_destroy_stack(&ended->stack);
  __vcp_release(ended);
}

/// A detached thread ends on the stack that it should free, so it frees that of the one before.
void __unmapself(void* start, size_t size) {
  static void* unused;
  static size_t unused_size;
  if (unused) munmap(unused, unused_size);
  unused = start;
  unused_size = size;
  __vcp_end_thread();
}
