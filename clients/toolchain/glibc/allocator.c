// SPDX-License-Identifier: Apache-2.0
// wasi-libc's dlmalloc, from which glibc's allocator descends, behind lists of small free blocks.
#include "allocator.h"

#include <errno.h>
#include <stdint.h>
#include <string.h>

#include "../linux/trap.h"

enum { WASM_PAGE = 65536, LISTS = 32, BLOCKS_IN_A_LIST = 256 };

static void* grow(intptr_t size) {
  if (size > 1L << 40) return (void*)-1;  // Linux refuses this too.
  const long pages = __builtin_wasm_memory_grow(0, size / WASM_PAGE);
  // A solver that got a null pointer would answer "unknown", and succeed.
  if (pages < 0) TRAP("malloc is out of memory; raise --memory-mb");
  return (void*)(pages * WASM_PAGE);
}

#define MORECORE grow
#define MORECORE_CANNOT_TRIM 1
#define malloc_getpagesize WASM_PAGE
#define DEFAULT_GRANULARITY (16 * WASM_PAGE)
#define HAVE_MMAP 0
#define HAVE_MREMAP 0
#define LACKS_TIME_H 1
#define NO_MALLINFO 1
#define NO_MALLOC_STATS 1
#define ABORT TRAP("the program damaged the heap, or freed a block twice")
#define USE_DL_PREFIX 1
#define DLMALLOC_EXPORT static
static size_t dlmalloc_usable_size(void* block);
#include "malloc.c"

static struct {
  void** first;
  size_t count;
} lists[LISTS];

void* malloc(size_t size) {
  if (size > (LISTS - 2) * MALLOC_ALIGNMENT) return dlmalloc(size);
  const size_t index = request2size(size) / MALLOC_ALIGNMENT;
  void** block = lists[index].first;
  if (!block) return dlmalloc(size);
  lists[index].first = *block;
  --lists[index].count;
  return block;
}

void free(void* block) {
  if (!block) return;
  const size_t index = chunksize(mem2chunk(block)) / MALLOC_ALIGNMENT;
  if (index >= LISTS || lists[index].count == BLOCKS_IN_A_LIST) return dlfree(block);
  if (block == lists[index].first) ABORT;
  *(void**)block = lists[index].first;
  lists[index].first = block;
  ++lists[index].count;
}

void* calloc(size_t count, size_t size) {
  if ((count | size) >> 32 && size != 0 && count > SIZE_MAX / size) return dlmalloc(SIZE_MAX);
  void* block = malloc(count * size);
  return block ? memset(block, 0, count * size) : NULL;
}

void* realloc(void* block, size_t size) {
  if (!block) return malloc(size);
  if (size != 0) return dlrealloc(block, size);
  free(block);
  return NULL;
}

int posix_memalign(void** block, size_t alignment, size_t size) {
  return dlposix_memalign(block, alignment, size);
}
void* aligned_alloc(size_t alignment, size_t size) { return dlmemalign(alignment, size); }
void* memalign(size_t alignment, size_t size) { return dlmemalign(alignment, size); }
size_t malloc_usable_size(void* block) { return dlmalloc_usable_size(block); }

void* __vcp_allocate(size_t alignment, size_t size) { return dlmemalign(alignment, size); }
void* __vcp_reallocate(void* block, size_t size) { return dlrealloc(block, size); }
void __vcp_release(void* block) { dlfree(block); }

// musl allocates under these names.
void* __libc_malloc(size_t size) { return malloc(size); }
void* __libc_calloc(size_t count, size_t size) { return calloc(count, size); }
void __libc_free(void* block) { free(block); }
