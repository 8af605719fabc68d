// SPDX-License-Identifier: Apache-2.0
// Sleeps, and waits for other threads or for signals.
#pragma once
#include "clock.h"
#include "pthread_impl.h"
#include "signals.h"
#include "threads/waits.h"

enum { FUTEX_WAKE_BITSET = 10, MAX_LOGGED_THREADS = 200 };

Thread __vcp_main_thread = {.id = MAIN_THREAD};
Thread* __vcp_running = &__vcp_main_thread;

void __vcp_deliver_signals(void) { deliver_pending(); }

void __vcp_log_thread(const Thread* thread) {
  if (thread->id == MAIN_THREAD) return __vcp_log("the main thread");
  __vcp_log("thread ");
  __vcp_log(digits_of(thread->id - MAIN_THREAD, (char[DIGITS_BYTES]){}));
  if (!*thread->name) return;
  __vcp_log(" (");
  __vcp_log(thread->name);
  __vcp_log(")");
}

void __vcp_log_waits(void) {
  const Thread* thread = &__vcp_main_thread;
  for (int count = 0; thread && count < MAX_LOGGED_THREADS; thread = thread->next, ++count) {
    const Thread* joined = __vcp_main_thread.next;
    while (joined && thread->address != &joined->self->detach_state) joined = joined->next;
    __vcp_log("vcp-build: ");
    __vcp_log_thread(thread);
    __vcp_log(" waits for ");
    __vcp_log(joined ? "the end of " : thread->awaited ?: "a lock or another thread");
    if (joined) __vcp_log_thread(joined);
    __vcp_log("\n");
  }
  if (thread) __vcp_log("vcp-build: further threads wait too\n");
}

_Noreturn void __vcp_report_deadlock(void) {
  __vcp_log_waits();
  TRAP("the program is in a deadlock: all its threads wait, and nothing can wake them");
}

/// Returns -ETIMEDOUT, -EINTR after a handler that is at least as strong as `ends_wait`, or 0. That
/// can also happen for no reason, so the caller must look again at what it waits for.
static long wait_until(const volatile void* address, uint64_t deadline, Delivery ends_wait) {
  const Delivery earlier = deliver_pending();
  if (earlier != NO_HANDLER) return earlier >= ends_wait ? -EINTR : 0;
  if (has_other_threads()) {
    const bool is_woken = __vcp_wait(address, deadline);
    return deliver_pending() >= ends_wait ? -EINTR : is_woken ? 0 : -ETIMEDOUT;
  }
  if (deadline == NEVER) __vcp_report_deadlock();
  __vcp_pass_time(deadline);
  return -ETIMEDOUT;
}

static long wake(const volatile void* address, int count) {
  return has_other_threads() ? __vcp_wake(address, count) : 0;
}

static long yield(void) {
  if (has_other_threads()) __vcp_yield();
  return deliver_pending(), 0;
}

static long sleep_for(int clock, int flags, const struct timespec* time, struct timespec* rest) {
  if (!has_other_threads()) return pass_time(clock, flags, to_nanoseconds(*time));
  AWAIT("the end of its sleep");
  const uint64_t deadline = deadline_for(clock, flags, time);
  long result;
  while ((result = wait_until(NULL, deadline, RESTARTING)) == 0) continue;
  if (result == -ETIMEDOUT) return 0;
  const uint64_t interrupted = __vcp_now();
  if (rest && !(flags & TIMER_ABSTIME))
    *rest = to_timespec(deadline > interrupted ? deadline - interrupted : 0);
  return result;
}

/// The fourth argument is a time for the operations that wait, and otherwise a number.
static long futex(const int* word, int operation, int value, long fourth, const int* other,
                  int expected) {
  const int clock = operation & FUTEX_CLOCK_REALTIME ? CLOCK_REALTIME : CLOCK_MONOTONIC;
  const struct timespec* const time = (const struct timespec*)fourth;
  operation &= ~(FUTEX_PRIVATE | FUTEX_CLOCK_REALTIME);
  switch (operation) {
    case FUTEX_WAIT:
    case FUTEX_WAIT_BITSET: {
      if (*word != value) return -EAGAIN;
      const int flags = operation == FUTEX_WAIT ? 0 : TIMER_ABSTIME;
      if (time && !has_other_threads()) return sleep_for(clock, flags, time, NULL) ?: -ETIMEDOUT;
      return wait_until(word, deadline_for(clock, flags, time), INTERRUPTING);
    }
    case FUTEX_WAKE:
      return wake(word, value);
    case FUTEX_WAKE_BITSET:  // The bits are ignored, so it must wake all who might be meant.
      return wake(word, INT_MAX);
    case FUTEX_CMP_REQUEUE:
    case FUTEX_REQUEUE: {
      if (operation == FUTEX_CMP_REQUEUE && *word != expected) return -EAGAIN;
      if (!has_other_threads()) return 0;
      const int woken = __vcp_requeue(word, NULL, value);
      return woken + __vcp_requeue(word, other, fourth);
    }
  }
  UNSUPPORTED("futex to inherit a priority or to wake conditionally");
}

/// Implements pause and sigsuspend.
static long wait_for_handler(const uint64_t* blocked) {
  AWAIT("a signal");
  const uint64_t before = __vcp_running->blocked_signals;
  if (blocked) __vcp_running->blocked_signals = *blocked;
  if (deliver_pending() == NO_HANDLER) {
    while (wait_until(NULL, NEVER, RESTARTING) == 0) continue;
  }
  __vcp_running->blocked_signals = before;
  return -EINTR;
}

/// Implements sigwait and its relatives.
static long wait_for_signal(uint64_t wanted, siginfo_t* details, const struct timespec* time) {
  AWAIT("a signal");
  const uint64_t deadline = deadline_for(CLOCK_MONOTONIC, 0, time);
  long result = 0;
  int number;
  __vcp_running->awaited_signals = wanted;
  while (!(number = take_signal(wanted)) && result == 0)
    result = wait_until(NULL, deadline, RESTARTING);
  __vcp_running->awaited_signals = 0;
  if (number && details) *details = (siginfo_t){.si_signo = number};
  return number ?: result == -ETIMEDOUT ? -EAGAIN : result;
}
