// SPDX-License-Identifier: Apache-2.0
// Tells musl which thread is running.
#pragma once

extern void* __vcp_thread;

#define __get_tp() ((uintptr_t)__vcp_thread)
