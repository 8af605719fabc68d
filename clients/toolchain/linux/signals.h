// SPDX-License-Identifier: Apache-2.0
// Signals. None arrives from outside, but a program can send one to itself.
#pragma once
#include <signal.h>

#include "ksigaction.h"
#include "process.h"

static struct k_sigaction actions[_NSIG];
static uint64_t blocked_signals, pending_signals;

static long set_action(unsigned number, const struct k_sigaction* action, struct k_sigaction* old) {
  if (number >= _NSIG) return -EINVAL;
  if (old) *old = actions[number];
  if (action) actions[number] = *action;
  return 0;
}

static void deliver(int number) {
  const struct k_sigaction action = actions[number];
  if (action.flags & SA_RESETHAND) actions[number].handler = SIG_DFL;
  if (action.handler == SIG_IGN) return;
  // For `vcp exec`, a failed assertion is a result, with the code that a shell would report.
  if (action.handler == SIG_DFL && has_journal() && number <= SIGTERM) end_process(128 + number);
  if (action.handler == SIG_DFL) TRAP("the program ended with a signal: ", strsignal(number));
  if (action.flags & SA_SIGINFO) {
    ((void (*)(int, siginfo_t*, void*))action.handler)(number, &(siginfo_t){.si_signo = number},
                                                       NULL);
  } else {
    action.handler(number);
  }
}

static long deliver_pending(void) {
  while (pending_signals & ~blocked_signals) {
    const int bit = __builtin_ctzl(pending_signals & ~blocked_signals);
    pending_signals ^= 1UL << bit;
    deliver(bit + 1);
  }
  return 0;
}

static long send_signal(unsigned number) {
  if (number >= _NSIG) return -EINVAL;
  if (number != 0) pending_signals |= 1UL << (number - 1);
  return deliver_pending();
}

static long set_mask(int how, const uint64_t* set, uint64_t* old) {
  const uint64_t before = blocked_signals;
  if (set)
    blocked_signals = how == SIG_BLOCK ? before | *set : how == SIG_UNBLOCK ? before & ~*set : *set;
  if (old) *old = before;
  return deliver_pending();
}
