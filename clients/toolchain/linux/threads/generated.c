// SPDX-License-Identifier: Apache-2.0
// The placeholders are in a file of their own, so that the optimiser draws no conclusions from
// them.
#include "generated.h"

uintptr_t __vcp_enter_thread(void (*)(void), uintptr_t, bool) { __builtin_trap(); }
bool __vcp_pause(void) { __builtin_trap(); }
void __vcp_set_stack_room(uintptr_t, uintptr_t) { __builtin_trap(); }
