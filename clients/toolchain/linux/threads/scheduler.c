// SPDX-License-Identifier: Apache-2.0
// Decides which thread runs. The main thread never pauses: when it waits, it runs the others.
//
// At first, a thread starts when another one waits, and then runs to its end. Programs that need no
// more keep that order, which their output may show. Once it leads nowhere, all threads take turns.
#include "scheduler.h"

#include "../thread_locals.h"
#include "../trap.h"
#include "generated.h"
#include "pthread_impl.h"

#define THREAD_OF(link, member) ((Thread*)((char*)(link) - offsetof(Thread, member)))

enum {
  BUCKETS = 251,
  POLLS_BEFORE_A_LOOK = 32,  ///< This is an average. The scheduler then looks at the deadlines.
  LOOKS_IN_A_TURN = 32,
  WAKES_IN_A_TURN = 32,        ///< This is an average too.
  SHORTEST_TURN_NS = 10000,    ///< The usual clock would stand still while threads spin.
  SUSPICIOUS_SLEEPS = 100000,  ///< After this many in a row, the log suggests a deadlock.
};
// Before all threads take turns, one counts as spinning after this many turns, or this long.
#define PATIENCE_TURNS 16384
#define PATIENCE_NS UINT64_C(30000000000)
// A running clock can be this much faster than a real one. Until a wait has taken that many times
// its limit, the work that it waits for might natively have ended in time.
#define CLOCK_SPEEDUP 32

static Thread* const main_thread = &__vcp_main_thread;
static Link unstarted, ready, sleepers, waiters[BUCKETS];
static bool takes_turns;
static long sleeps_in_a_row;

static bool is_empty(const Link* list) { return !list->next || list->next == list; }

static void insert_before(Link* next, Link* link) {
  if (!next->next) *next = (Link){next, next};
  *link = (Link){next->previous, next};
  link->previous->next = next->previous = link;
}

static void take_out(Link* link) {
  if (!link->next) return;
  link->previous->next = link->next;
  link->next->previous = link->previous;
  link->next = NULL;
}

static Link* bucket_of(const volatile void* address) {
  return &waiters[(uintptr_t)address % BUCKETS];
}

/// With turns of a fixed length, a loop could lose each of them while it holds its lock.
static uint32_t draw_below(uint32_t limit) {
  static uint32_t state;
  state = state * 1664525 + 1013904223;
  return (state >> 16) % limit;
}

/// The usual clock advances only by a microsecond at each reading, which must not be wasted.
static bool is_clock_running(void) {
  static uint64_t step;
  if (step == 0) step = -__vcp_now(), step += __vcp_now();
  return step > 1000;
}

static void begin_turns(void) {
  takes_turns = true;
  while (!is_empty(&unstarted)) {
    Link* const first = unstarted.next;
    take_out(first);
    insert_before(&ready, first);
  }
}

void __vcp_schedule(Thread* new_thread) {
  insert_before(takes_turns ? &ready : &unstarted, &new_thread->place);
}

void __vcp_interrupt(Thread* thread) {
  if (!thread->is_waiting) return;
  thread->is_waiting = false;
  take_out(&thread->place);
  take_out(&thread->timer);
  insert_before(&ready, &thread->place);
}

static void wake_sleepers(uint64_t time) {
  while (!is_empty(&sleepers) && THREAD_OF(sleepers.next, timer)->deadline <= time) {
    Thread* const due = THREAD_OF(sleepers.next, timer);
    due->has_timed_out = true;
    __vcp_interrupt(due);
  }
}

/// Prefers the thread that `waiter` is joining.
static Thread* start_for(Thread* waiter) {
  Link* link = unstarted.next;
  while (link != &unstarted && waiter->address != &THREAD_OF(link, place)->self->detach_state)
    link = link->next;
  Thread* const chosen = THREAD_OF(link == &unstarted ? unstarted.next : link, place);
  chosen->starter = waiter;
  return chosen;
}

static Thread* choose_after(Thread* last) {
  if (!takes_turns && last->has_ended) {
    __vcp_interrupt(last->starter);
    return last->starter;
  }
  if (!takes_turns && !is_empty(&unstarted)) return start_for(last);
  takes_turns = true;
  if (!is_empty(&sleepers)) wake_sleepers(__vcp_now());
  if (is_empty(&ready)) {
    if (is_empty(&sleepers)) __vcp_report_deadlock();
    if (++sleeps_in_a_row == SUSPICIOUS_SLEEPS) {
      __vcp_log("vcp-build: warning: no thread has woken another for long, as in a deadlock\n");
      __vcp_log_waits();
    }
    const uint64_t deadline = THREAD_OF(sleepers.next, timer)->deadline;
    __vcp_pass_time(deadline);
    wake_sleepers(deadline);
  }
  return THREAD_OF(ready.next, place);
}

static void switch_to(Thread* next) {
  __vcp_running->thread_pointer = __vcp_thread;
  __vcp_running->locals = __vcp_locals_offset;
  __vcp_running = next;
  __vcp_thread = next->thread_pointer;
  __vcp_locals_offset = next->locals;
}

__attribute__((noinline)) static void run_others(void) {
  for (Thread* last = main_thread;;) {
    Thread* const next = choose_after(last);
    if (last->has_ended) __vcp_destroy_thread(last);
    take_out(&next->place);
    if (next == main_thread) return;
    next->has_started = true;
    switch_to(next);
    __vcp_run_on_stack(&next->stack, __vcp_thread_main);
    switch_to(main_thread);
    last = next;
  }
}

/// Returns false if this thread cannot pause.
static bool give_way(void) {
  if (__vcp_running != main_thread) return __vcp_pause();
  run_others();
  main_thread->idle_turns = 0;
  return true;
}

static void give_way_or_trap(void) {
  if (!give_way()) TRAP("a thread had to wait for another while it was ending the program");
}

bool __vcp_wait(const volatile void* address, uint64_t deadline) {
  Thread* const self = __vcp_running;
  self->is_waiting = true;
  self->has_timed_out = false;
  self->address = address;
  self->deadline = deadline;
  if (address) insert_before(bucket_of(address), &self->place);
  if (deadline != NEVER) {
    if (!takes_turns && is_clock_running()) self->asleep_since = __vcp_now();
    Link* later = &sleepers;
    while (!is_empty(later) && later->previous != &sleepers &&
           THREAD_OF(later->previous, timer)->deadline > deadline) {
      later = later->previous;
    }
    insert_before(later, &self->timer);
  }
  give_way_or_trap();
  self->address = NULL;
  return !self->has_timed_out;
}

static void pass_turn(void) {
  static uint64_t last_turn;
  if (!is_empty(&sleepers) && takes_turns) {
    const uint64_t time = __vcp_now(), earliest = last_turn + SHORTEST_TURN_NS;
    if (time < earliest) __vcp_pass_time(earliest);
    wake_sleepers(last_turn = time < earliest ? earliest : time);
  }
  if (is_empty(&ready) && is_empty(&unstarted)) return;
  Link* const place = &__vcp_running->place;
  insert_before(&ready, place);
  if (!give_way()) take_out(place);
}

static bool is_spinning(Thread* thread) {
  const uint64_t time = is_clock_running() ? __vcp_now() : 0;
  if (thread->idle_turns++ == 0) thread->idle_since = time;
  return thread->idle_turns >= PATIENCE_TURNS || time - thread->idle_since >= PATIENCE_NS;
}

/// A sleeper may be about to tell the running thread that its time is up.
static bool is_sleeper_due(void) {
  if (is_empty(&sleepers) || !is_clock_running()) return false;
  const Thread* const first = THREAD_OF(sleepers.next, timer);
  const uint64_t time = __vcp_now(), since = first->asleep_since;
  return first->deadline <= (takes_turns ? time : since + (time - since) / CLOCK_SPEEDUP);
}

static void end_turn(void) {
  if (!takes_turns && is_spinning(__vcp_running)) begin_turns();
  if (takes_turns) pass_turn();
}

void __vcp_yield(void) { is_empty(&unstarted) ? end_turn() : pass_turn(); }

// The code of ../../vcp_build/threads counts down the result of the first, and then calls both.

__attribute__((used)) int __vcp_polls_before_spin(void) {
  return POLLS_BEFORE_A_LOOK / 2 + draw_below(POLLS_BEFORE_A_LOOK);
}

__attribute__((used)) void __vcp_spin(void) {
  static unsigned looks;
  if (!has_other_threads()) return;
  if (is_sleeper_due()) {
    begin_turns();
  } else if (++looks % LOOKS_IN_A_TURN != 0) {
    return;
  }
  end_turn();
  __vcp_deliver_signals();
}

/// Wakes the waiters, or lets them wait for `to` instead if that is not null.
int __vcp_requeue(const volatile void* from, const volatile void* to, int count) {
  Link* const bucket = bucket_of(from);
  int found = 0;
  for (Link* link = bucket->next; link && link != bucket && found < count && from != to;) {
    Thread* const waiter = THREAD_OF(link, place);
    link = link->next;
    if (waiter->address != from) continue;
    ++found;
    if (to) {
      take_out(&waiter->place);
      insert_before(bucket_of(waiter->address = to), &waiter->place);
    } else {
      __vcp_interrupt(waiter);
      sleeps_in_a_row = 0;
    }
  }
  return found;
}

int __vcp_wake(const volatile void* address, int count) {
  const int found = __vcp_requeue(address, NULL, count);
  // Otherwise a thread that always takes its lock back at once would keep the waiters out.
  if (found > 0 && takes_turns && draw_below(WAKES_IN_A_TURN) == 0) pass_turn();
  return found;
}

_Noreturn void __vcp_leave_thread(void) {
  __vcp_running->has_ended = true;
  give_way_or_trap();
  __builtin_trap();
}

/// ../../vcp_build/threads calls this if a thread pauses below a function that it could not
/// rewrite.
__attribute__((used)) _Noreturn void __vcp_refuse_pause(void) {
  TRAP("a thread had to pause in a function with too many calls; run the program with one thread");
}
