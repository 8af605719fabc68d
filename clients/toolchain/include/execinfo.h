// SPDX-License-Identifier: Apache-2.0
// A WebAssembly program cannot inspect its call stack, so each backtrace is empty.
#pragma once

static __inline__ int backtrace(void** frames, int room) { return 0; }
static __inline__ char** backtrace_symbols(void* const* frames, int count) { return 0; }
static __inline__ void backtrace_symbols_fd(void* const* frames, int count, int file) {}
