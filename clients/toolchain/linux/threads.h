// SPDX-License-Identifier: Apache-2.0
// Threads without concurrency. A thread starts when another one waits, and then runs to its end on
// the same stack. Linux could choose that order too. If it leads nowhere, the program traps.
#pragma once
#include <features.h>
#include <stdbool.h>

// These are null in a program that creates no threads, which then needs no exception handling.

/// Runs a thread that has not started, preferably the one that `awaited` belongs to. Returns false
/// if there is none.
weak bool __vcp_run_thread(const void* awaited);
/// Ends the current thread.
weak _Noreturn void __vcp_end_thread(void);
