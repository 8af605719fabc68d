// SPDX-License-Identifier: Apache-2.0
// The flags of ../../include/bits/once.h, whose values are those of musl's pthread_once.
#include "pthread_impl.h"
#include "waits.h"

enum { NOT_DONE, RUNNING, DONE, AWAITED };

/// Returns true if the caller must run the function.
bool __vcp_begin_once(int* flag) {
  while (*flag == RUNNING || *flag == AWAITED) {
    AWAIT("the end of a function in std::call_once");
    __futexwait(flag, *flag = AWAITED, true);
  }
  if (*flag == DONE) return false;
  *flag = RUNNING;
  return true;
}

void __vcp_end_once(int* flag, bool has_succeeded) {
  const bool is_awaited = *flag == AWAITED;
  *flag = has_succeeded ? DONE : NOT_DONE;
  if (is_awaited) __wake(flag, INT_MAX, true);
}
