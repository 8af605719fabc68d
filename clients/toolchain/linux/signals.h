// SPDX-License-Identifier: Apache-2.0
// Signals. None arrives from outside, but a program can send one to itself.
#pragma once
#include <signal.h>
#include <sys/param.h>

#include "ksigaction.h"
#include "process.h"
#include "threads/threads.h"

/// A handler with SA_RESTART ends only some kinds of wait, and any other handler ends them all.
typedef enum { NO_HANDLER, RESTARTING, INTERRUPTING } Delivery;

static struct k_sigaction actions[_NSIG];
static uint64_t pending_for_process;

static long set_action(unsigned number, const struct k_sigaction* action, struct k_sigaction* old) {
  if (number >= _NSIG) return -EINVAL;
  if (old) *old = actions[number];
  if (action) actions[number] = *action;
  return 0;
}

static Delivery deliver(int number) {
  const struct k_sigaction action = actions[number];
  if (action.flags & SA_RESETHAND) actions[number].handler = SIG_DFL;
  if (action.handler == SIG_IGN) return NO_HANDLER;
  // For `vcp exec`, a failed assertion is a result, with the code that a shell would report.
  if (action.handler == SIG_DFL && has_journal() && number <= SIGTERM) end_process(128 + number);
  if (action.handler == SIG_DFL) TRAP("the program ended with a signal: ", strsignal(number));
  if (action.flags & SA_SIGINFO) {
    ((void (*)(int, siginfo_t*, void*))action.handler)(number, &(siginfo_t){.si_signo = number},
                                                       NULL);
  } else {
    action.handler(number);
  }
  return action.flags & SA_RESTART ? RESTARTING : INTERRUPTING;
}

/// Returns the number of a signal in this set that is pending for the running thread, or 0.
static int take_signal(uint64_t wanted) {
  uint64_t* const own = &__vcp_running->pending_signals;
  uint64_t* const pending = *own & wanted ? own : &pending_for_process;
  const int number = __builtin_ffsl(*pending & wanted);
  if (number != 0) *pending ^= 1UL << (number - 1);
  return number;
}

static Delivery deliver_pending(void) {
  const Thread* const self = __vcp_running;
  Delivery strongest = NO_HANDLER;
  for (int number; (number = take_signal(~(self->blocked_signals | self->awaited_signals)));) {
    const Delivery delivery = deliver(number);
    strongest = MAX(strongest, delivery);
  }
  return strongest;
}

static bool accepts(const Thread* thread, uint64_t signal) {
  return signal & (~thread->blocked_signals | thread->awaited_signals);
}

static Thread* find_thread(int id) {
  Thread* thread = &__vcp_main_thread;
  while (thread && thread->id != id) thread = thread->next;
  return thread;
}

/// Another thread runs the handler when it next waits, yields or spins.
static long signal_thread(int id, unsigned number) {
  Thread* const thread = find_thread(id);
  if (!thread || number >= _NSIG) return thread ? -EINVAL : -ESRCH;
  const uint64_t signal = number ? 1UL << (number - 1) : 0;
  thread->pending_signals |= signal;
  if (thread != __vcp_running && accepts(thread, signal)) __vcp_interrupt(thread);
  return deliver_pending(), 0;
}

static long signal_process(unsigned number) {
  if (number >= _NSIG) return -EINVAL;
  const uint64_t signal = number ? 1UL << (number - 1) : 0;
  pending_for_process |= signal;
  Thread* thread = accepts(__vcp_running, signal) ? NULL : &__vcp_main_thread;
  while (thread && !accepts(thread, signal)) thread = thread->next;
  if (thread) __vcp_interrupt(thread);
  return deliver_pending(), 0;
}

static long set_mask(int how, const uint64_t* set, uint64_t* old) {
  uint64_t* const blocked = &__vcp_running->blocked_signals;
  const uint64_t before = *blocked;
  if (set) *blocked = how == SIG_BLOCK ? before | *set : how == SIG_UNBLOCK ? before & ~*set : *set;
  if (old) *old = before;
  return deliver_pending(), 0;
}

static uint64_t pending_signals(void) {
  return __vcp_running->pending_signals | pending_for_process;
}
