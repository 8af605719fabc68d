// SPDX-License-Identifier: Apache-2.0
// Threads that take turns. docs/internals/threads.md explains how.
#pragma once
#include <features.h>
#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "stacks.h"

#define NEVER UINT64_MAX
enum { MAIN_THREAD = 1, THREAD_NAME_BYTES = 16 };

/// A member of a circular list, or its head. A null `next` means that it is alone.
typedef struct Link {
  struct Link *previous, *next;
} Link;

typedef struct Thread {
  struct Thread *previous, *next;  ///< These list the living threads, from the main one onwards.
  int id;
  char name[THREAD_NAME_BYTES];
  pthread_t self;
  int (*function)(void*);
  void* argument;
  void* end;  ///< pthread_exit jumps to this.
  uint64_t blocked_signals, pending_signals, awaited_signals;
  const char* awaited;  ///< This describes its wait to the user.

  // The rest belongs to the scheduler.
  Link place, timer;  ///< The first is among the ready or the waiting, the second among sleepers.
  const volatile void* address;
  uint64_t asleep_since, deadline;
  bool is_waiting, has_timed_out, has_started, has_ended;
  int idle_turns;
  uint64_t idle_since;
  struct Thread* starter;
  void* thread_pointer;  ///< This differs from `self` in a member of an OpenMP team.
  uintptr_t locals;
  Stack stack;
} Thread;

// ../waiting.h defines these for all programs. Times are those of the monotonic clock.

extern Thread __vcp_main_thread, *__vcp_running;
uint64_t __vcp_now(void);
void __vcp_pass_time(uint64_t until);
void __vcp_deliver_signals(void);
void __vcp_log_thread(const Thread* thread);
void __vcp_log_waits(void);
_Noreturn void __vcp_report_deadlock(void);

// A program that creates no threads lacks these, and so needs no exception handling.

/// Runs other threads until one wakes this address, or for no reason. Returns false if the deadline
/// came first.
weak bool __vcp_wait(const volatile void* address, uint64_t deadline);
/// These two return the number of threads that they have found, which is at most `count`.
weak int __vcp_wake(const volatile void* address, int count);
weak int __vcp_requeue(const volatile void* from, const volatile void* to, int count);
weak void __vcp_interrupt(Thread* thread);
weak void __vcp_yield(void);
weak _Noreturn void __vcp_end_thread(void);

static inline bool has_other_threads(void) { return __vcp_main_thread.next != NULL; }
