// SPDX-License-Identifier: Apache-2.0
// The functions that are marked as used get their calls from ../../vcp_build/threads.
#include "stacks.h"

#include "../../glibc/allocator.h"
#include "../trap.h"
#include "generated.h"
#include "threads.h"

enum { KIB = 1024, MIB = 1024 * KIB, ALIGNMENT = 16 };
/// Small frames are not checked, and may reach this far into the bottom of a stretch.
enum { RESERVE = 16 * KIB };
/// A frame of unknown size begins only where this much is left, or else in the last stretch.
enum { ROOM_FOR_ARRAYS = 4 * MIB };
#define UNLIMITED (UINTPTR_MAX / 2)

extern char __stack_high[];  ///< The linker puts the main stack between address 0 and this.
static Stack* in_use;        ///< This is null on the main stack.
/// Threads pass their unused stretches on through these, which keeps the heap in one piece.
static void* spares[STRETCHES];

/// Returns 0 beyond the last. A main stack that is larger than Linux's gives threads as much.
static size_t size_of_stretch(int index) {
  static const size_t usual[] = {0, 256 * KIB, MIB, 8 * MIB + RESERVE};
  if (index < STRETCHES - 1) return usual[index];
  return index == STRETCHES - 1 && (size_t)__stack_high > 8 * MIB ? (size_t)__stack_high : 0;
}

static const Stretch* stretch_at(Stack* stack, int index) {
  Stretch* const stretch = &stack->stretches[index];
  if (!stretch->top) {
    stretch->bottom =
        (uintptr_t)(spares[index] ?: __vcp_allocate(ALIGNMENT, size_of_stretch(index)));
    spares[index] = NULL;
    stretch->top = stretch->bottom + size_of_stretch(index);
  }
  return stretch;
}

static void give_up_stretches(Stack* stack, int first) {
  for (int index = first; index < STRETCHES; ++index) {
    if (!stack->stretches[index].top) continue;
    __vcp_release(spares[index]);
    spares[index] = (void*)stack->stretches[index].bottom;
    stack->stretches[index] = (Stretch){};
  }
}

static _Noreturn void report_overflow(void) {
  __vcp_log("vcp-build: ");
  __vcp_log_thread(__vcp_running);
  __vcp_log(" has filled its stack\n");
  TRAP("a thread's stack overflowed; give it more with pthread_attr_setstacksize, or for deep ",
       "recursion with -Wl,-z,stack-size=BYTES");
}

static int index_of(uintptr_t pointer) {
  for (int index = 0; index < STRETCHES; ++index) {
    const Stretch* const stretch = &in_use->stretches[index];
    if (pointer > stretch->bottom && pointer <= stretch->top) return index;
  }
  report_overflow();
}

/// Returns a stack pointer with room for a frame of `size` bytes, or 0 for one of unknown size.
/// Functions find their own frames without that pointer, so it may jump to another stretch.
__attribute__((used)) uintptr_t __vcp_grow_stack(uintptr_t pointer, size_t size) {
  if (!in_use) return pointer;
  __vcp_set_stack_room(0, UNLIMITED);
  int index = index_of(pointer);
  const Stretch* stretch = &in_use->stretches[index];
  if (size == 0 && size_of_stretch(index + 1) != 0) size = ROOM_FOR_ARRAYS;
  if (pointer < stretch->bottom + RESERVE + size) {
    do {
      if (size_of_stretch(++index) == 0) report_overflow();
    } while (size_of_stretch(index) < RESERVE + size);
    stretch = stretch_at(in_use, index);
    pointer = stretch->top;
  }
  __vcp_set_stack_room(stretch->bottom + RESERVE, stretch->top - stretch->bottom - RESERVE);
  return pointer;
}

/// Checks the stack pointer of a function whose frame has an unknown size.
__attribute__((used)) uintptr_t __vcp_check_stack(uintptr_t pointer) {
  if (!in_use) return pointer;
  const Stretch* const stretch = &in_use->stretches[index_of(pointer)];
  const bool is_large = stretch->top - stretch->bottom >= ROOM_FOR_ARRAYS;
  if (!is_large || pointer < stretch->bottom + RESERVE) report_overflow();
  return pointer;
}

__attribute__((used)) void* __vcp_push_frame(size_t size) {
  Stack* const stack = in_use;
  stack->frame_bytes += size;
  if (stack->frame_bytes > stack->frame_room) {
    stack->frame_room = 2 * stack->frame_bytes;
    stack->frames = __vcp_reallocate(stack->frames, stack->frame_room);
  }
  return stack->frames + stack->frame_bytes - size;
}

__attribute__((used)) void* __vcp_pop_frame(size_t size) {
  return in_use->frames + (in_use->frame_bytes -= size);
}

void __vcp_create_stack(Stack* stack, uintptr_t bottom, uintptr_t top) {
  *stack = (Stack){.stretches = {{bottom, top & -ALIGNMENT}}};
}

void __vcp_run_on_stack(Stack* stack, void (*function)(void)) {
  const bool resumes = stack->pointer != 0;
  if (!resumes) {
    const bool is_tiny = stack->stretches->top < stack->stretches->bottom + 2 * RESERVE;
    stack->pointer = stretch_at(stack, is_tiny ? 1 : 0)->top;
  }
  in_use = stack;
  __vcp_set_stack_room(0, 0);  // The first check then looks for the right stretch.
  stack->pointer = __vcp_enter_thread(function, stack->pointer, resumes);
  __vcp_set_stack_room(0, UNLIMITED);
  give_up_stretches(stack, index_of(stack->pointer) + 1);
  in_use = NULL;
}

void __vcp_destroy_stack(Stack* stack) {
  give_up_stretches(stack, 1);
  for (int index = 1; index < STRETCHES && !has_other_threads(); ++index) {
    __vcp_release(spares[index]);
    spares[index] = NULL;
  }
  __vcp_release(stack->frames);
}
