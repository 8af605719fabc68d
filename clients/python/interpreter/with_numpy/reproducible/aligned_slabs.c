// SPDX-License-Identifier: Apache-2.0
// Makes clang 22 compile exception handlers to the same bytes every time. Load it with LD_PRELOAD.
//
// The WebAssembly backend iterates over hash tables whose keys are the addresses of basic blocks
// (https://github.com/llvm/llvm-project/issues/204883). Only the low bits of an address decide its
// place in such a table, and each function allocates its blocks from slabs of its own. If all slabs
// are aligned, the order therefore depends only on the function. Turning off address randomisation
// would not be enough, since the lengths of paths also move the heap.

#include <errno.h>
#include <malloc.h>
#include <stddef.h>
#include <sys/prctl.h>

enum {
  SMALLEST_SLAB = 4096,
  SLAB_ALIGNMENT = 4 << 20,  // This covers tables with up to 6,000 handlers of one function.
};

// With huge pages, the gaps between the slabs would use memory.
__attribute__((constructor)) static void use_small_pages(void) {
  prctl(PR_SET_THP_DISABLE, 1UL, 0UL, 0UL, 0UL);
}

void* aligned_alloc(size_t alignment, size_t size) {
  const int is_slab =
      alignment == _Alignof(max_align_t) && size >= SMALLEST_SLAB && (size & (size - 1)) == 0;
  return memalign(is_slab ? SLAB_ALIGNMENT : alignment, size);
}

// Debian 12's libstdc++ allocates the slabs with the function above, and GCC 16's with this one.
int posix_memalign(void** result, size_t alignment, size_t size) {
  *result = aligned_alloc(alignment, size);
  return *result ? 0 : ENOMEM;
}
