// SPDX-License-Identifier: Apache-2.0
#include "thread_locals.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "../glibc/allocator.h"

extern char __start_vcp_thread_locals[], __stop_vcp_thread_locals[];
#define START ((uintptr_t)__start_vcp_thread_locals)
#define SIZE ((uintptr_t)__stop_vcp_thread_locals - START)

THREAD_LOCAL static char any_variable;  ///< This makes sure that the section exists.
static void* initial_values;
uintptr_t __vcp_locals_offset;

__attribute__((constructor(1))) static void save_initial_values(void) {
  initial_values = memcpy(malloc(SIZE), __start_vcp_thread_locals, SIZE);
}

uintptr_t __vcp_create_locals(void) {
  // No variable needs more alignment than the start of the section has.
  const size_t alignment = 1 << __builtin_ctzl(START | PAGESIZE);
  return (uintptr_t)memcpy(__vcp_allocate(alignment, SIZE), initial_values, SIZE) - START;
}

void __vcp_destroy_locals(uintptr_t offset) { __vcp_release((void*)(START + offset)); }
