// SPDX-License-Identifier: Apache-2.0
// Marks for the functions that take locks or wait. ../../libraries/adaptations.sh adds them to
// musl.
#pragma once
#include "threads.h"

/// A thread that spins on a lock lets others run here. See ../../vcp_build/threads/polls.py.
#define POLL() __asm__ volatile("i32.const 7365494\ndrop")

/// Names what the thread waits for until the end of the block, for the report of a deadlock.
#define AWAIT(description)                                                                  \
  const char* const outer_wait __attribute__((cleanup(end_wait))) = __vcp_running->awaited; \
  __vcp_running->awaited = description

static inline void end_wait(const char* const* outer) { __vcp_running->awaited = *outer; }
