// SPDX-License-Identifier: Apache-2.0
// Tuning glibc's allocator cannot change a result.
#include <stddef.h>
#include <stdio.h>

#define M_MXFAST 1
#define M_TRIM_THRESHOLD (-1)
#define M_TOP_PAD (-2)
#define M_MMAP_THRESHOLD (-3)
#define M_MMAP_MAX (-4)
#define M_ARENA_TEST (-7)
#define M_ARENA_MAX (-8)

static __inline__ int mallopt(int setting, int value) { return 1; }
static __inline__ int malloc_trim(size_t padding) { return 0; }
