// SPDX-License-Identifier: Apache-2.0
// Declares the functions through which scheduler.c and lifetime.c call each other.
#pragma once
#include "threads.h"

void __vcp_schedule(Thread* new_thread);
/// Returns to the scheduler, which never resumes this thread.
_Noreturn void __vcp_leave_thread(void);

/// Every thread but the main one starts in this function.
void __vcp_thread_main(void);
void __vcp_destroy_thread(Thread* ended);
