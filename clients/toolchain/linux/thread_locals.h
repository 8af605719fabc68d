// SPDX-License-Identifier: Apache-2.0
// Thread-local variables. They are in one section, of which each thread but the first has a copy.
#pragma once
#include <stdint.h>

/// The distance from the section to the running thread's copy. ../vcp_build/thread_locals.py adds
/// it to the address of each such variable in a program.
extern uintptr_t __vcp_locals_offset;

// That rule does not apply to the libraries, which use these macros instead.
#define THREAD_LOCAL __attribute__((section("vcp_thread_locals"), used))
#define OWN(variable) (*(__typeof__(&variable))((uintptr_t)&variable + __vcp_locals_offset))

/// Makes a copy with the initial values, and returns its offset.
uintptr_t __vcp_create_locals(void);
void __vcp_destroy_locals(uintptr_t offset);
