// SPDX-License-Identifier: Apache-2.0
// Clocks, sleeping, and waiting for other threads.
#pragma once
#include <sys/resource.h>
#include <sys/times.h>
#include <time.h>

#include "kernel.h"
#include "pthread_impl.h"
#include "threads.h"

enum { MAIN_THREAD = 1 };

/// The sandbox counts sleep as processor time, but Linux does not.
static uint64_t nanoseconds_asleep;

static uint64_t now(int clock) {
  if (clock < 0) clock = CLOCK_PROCESS_CPUTIME_ID;
  if (clock == CLOCK_REALTIME_COARSE) clock = CLOCK_REALTIME;
  if (clock > CLOCK_THREAD_CPUTIME_ID) clock = CLOCK_MONOTONIC;
  uint64_t time;
  wasi_clock_time_get(clock, 1, AT(&time));
  return clock >= CLOCK_PROCESS_CPUTIME_ID ? time - nanoseconds_asleep : time;
}

static long get_usage(int who, struct rusage* usage) {
  const struct timespec used =
      to_timespec(who == RUSAGE_CHILDREN ? 0 : now(CLOCK_PROCESS_CPUTIME_ID));
  *usage = (struct rusage){.ru_utime = {used.tv_sec, used.tv_nsec / 1000},
                           .ru_maxrss = __builtin_wasm_memory_size(0) * 64};
  return 0;
}

static long get_ticks(struct tms* ticks) {
  enum { TICK = BILLION / 100 };
  if (ticks) *ticks = (struct tms){.tms_utime = now(CLOCK_PROCESS_CPUTIME_ID) / TICK};
  return now(CLOCK_MONOTONIC) / TICK;
}

static bool run_other_thread(const void* awaited) {
  return __vcp_run_thread && __vcp_run_thread(awaited);
}

static _Noreturn void trap_on_waiting(const char* calls) {
  TRAP("the program's threads wait for each other (", calls,
       "), which cannot work in the sandbox. Run it with one thread. If you did, it still starts "
       "a thread for input or output; look for an option that turns that off, such as the "
       "unlisted -1 of bwa mem");
}

static long sleep_for(int clock, int flags, const struct timespec* time) {
  if (__pthread_self()->tid != MAIN_THREAD) trap_on_waiting("sleep or a timed wait");
  while (run_other_thread(NULL)) continue;
  const WasiTimeout timeout = {.clock = clock != CLOCK_REALTIME,
                               .nanoseconds = to_nanoseconds(*time),
                               .flags = flags & TIMER_ABSTIME};
  uint64_t event[4];
  uint32_t count;
  const uint64_t before = now(CLOCK_MONOTONIC);
  const int error = wasi_poll_oneoff(AT(&timeout), AT(event), 1, AT(&count));
  nanoseconds_asleep += now(CLOCK_MONOTONIC) - before;
  return from_wasi(error);
}

static long futex(const int* word, int operation, int expected, const struct timespec* timeout) {
  operation &= ~FUTEX_PRIVATE;
  if (operation == FUTEX_WAKE || operation == FUTEX_REQUEUE) return 0;
  if (operation != FUTEX_WAIT) UNSUPPORTED("futex");
  if (*word != expected) return -EAGAIN;
  if (run_other_thread(word)) return 0;
  if (!timeout) trap_on_waiting("pthread_cond_wait, a lock, a barrier or a semaphore");
  return sleep_for(CLOCK_MONOTONIC, 0, timeout) ?: -ETIMEDOUT;
}
