// SPDX-License-Identifier: Apache-2.0
// Reads and advances the clocks.
#pragma once
#include <sys/resource.h>
#include <sys/times.h>
#include <time.h>

#include "kernel.h"
#include "threads/threads.h"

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

/// Sleeps without letting other threads run.
static long pass_time(int clock, int flags, uint64_t nanoseconds) {
  const WasiTimeout timeout = {
      .clock = clock != CLOCK_REALTIME, .nanoseconds = nanoseconds, .flags = flags & TIMER_ABSTIME};
  uint64_t event[4];
  uint32_t count;
  const uint64_t before = now(CLOCK_MONOTONIC);
  const int error = wasi_poll_oneoff(AT(&timeout), AT(event), 1, AT(&count));
  nanoseconds_asleep += now(CLOCK_MONOTONIC) - before;
  return from_wasi(error);
}

uint64_t __vcp_now(void) { return now(CLOCK_MONOTONIC); }
void __vcp_pass_time(uint64_t until) { pass_time(CLOCK_MONOTONIC, TIMER_ABSTIME, until); }

/// Returns the monotonic time at which a wait ends. A null `time` means that it has no limit.
static uint64_t deadline_for(int clock, int flags, const struct timespec* time) {
  const time_t centuries = 1L << 33;
  if (!time || time->tv_sec > centuries) return NEVER;
  const uint64_t wanted = time->tv_sec < 0 ? 0 : to_nanoseconds(*time);
  const uint64_t start = flags & TIMER_ABSTIME ? now(clock) : 0;
  return __vcp_now() + (wanted > start ? wanted - start : 0);
}
