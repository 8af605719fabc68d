// SPDX-License-Identifier: Apache-2.0
// C cannot express these functions, so ../../vcp_build/threads writes their code when it links.
#pragma once
#include <stdbool.h>
#include <stdint.h>

/// Starts or resumes a thread, and returns its stack pointer when it has paused.
uintptr_t __vcp_enter_thread(void (*function)(void), uintptr_t stack_pointer, bool resumes);
/// Leaves that function until the thread is resumed. Returns false at once if a caller cannot
/// pause.
bool __vcp_pause(void);
/// Functions call __vcp_grow_stack if the stack pointer is not at most `room` bytes above `low`.
void __vcp_set_stack_room(uintptr_t low, uintptr_t room);
