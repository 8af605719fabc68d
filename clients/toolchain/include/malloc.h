// SPDX-License-Identifier: Apache-2.0
// Tuning glibc's allocator cannot change a result.
#pragma once
#include_next <malloc.h>

#define M_TRIM_THRESHOLD (-1)
#define M_TOP_PAD (-2)
#define M_MMAP_THRESHOLD (-3)
#define M_MMAP_MAX (-4)

static __inline__ int mallopt(int setting, int value) { return 1; }
static __inline__ int malloc_trim(size_t padding) { return 0; }
