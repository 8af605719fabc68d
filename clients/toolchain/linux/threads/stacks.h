// SPDX-License-Identifier: Apache-2.0
// A thread's stack. It begins in the room that musl has set aside, and continues in larger
// stretches when it must, so that a thousand threads fit into a task's memory.
#pragma once
#include <stddef.h>
#include <stdint.h>

enum { STRETCHES = 5 };

typedef struct {
  uintptr_t bottom, top;
} Stretch;

typedef struct {
  uintptr_t pointer;
  Stretch stretches[STRETCHES];
  char* frames;  ///< This holds the locals of the thread's functions while it is paused.
  size_t frame_bytes, frame_room;
} Stack;

void __vcp_create_stack(Stack* stack, uintptr_t bottom, uintptr_t top);
/// Runs `function` on this stack until it pauses. If it has paused before, it continues there.
void __vcp_run_on_stack(Stack* stack, void (*function)(void));
void __vcp_destroy_stack(Stack* stack);
