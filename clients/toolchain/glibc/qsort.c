// SPDX-License-Identifier: Apache-2.0
// A merge sort that makes the same comparisons as glibc's. Ties keep their order, and even an
// inconsistent comparison, such as `a > b`, gives the same result.
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

typedef struct {
  int (*compare)(const void*, const void*);  ///< Null for qsort_r.
  int (*compare_with)(const void*, const void*, void*);
  void* context;
  size_t size;
  char* spare;
} Sort;

/// Merges two neighbouring runs. It does not branch on comparisons, which are unpredictable.
__attribute__((always_inline)) static inline void merge(Sort sort, size_t size, bool has_context,
                                                        char* start, char* middle, char* end) {
  char *left = start, *right = middle, *out = sort.spare;
  do {
    const bool takes_right = (has_context ? sort.compare_with(left, right, sort.context)
                                          : sort.compare(left, right)) > 0;
    __builtin_memcpy(out, takes_right ? right : left, size);
    out += size;
    right += takes_right * size;
    left += !takes_right * size;
  } while (left < middle && right < end);
  while (middle > left) __builtin_memcpy(right -= size, middle -= size, size);
  if (out - sort.spare > 4 * size) {
    memcpy(start, sort.spare, out - sort.spare);
  } else {
    while (out > sort.spare) __builtin_memcpy(right -= size, out -= size, size);
  }
}

static void sort_range(const Sort* sort, char* start, size_t count) {
  char *middle = start + count / 2 * sort->size, *end = start + count * sort->size;
  if (count > 3) sort_range(sort, start, count / 2);
  if (count > 2) sort_range(sort, middle, count - count / 2);
  // Constant sizes turn each copy into one load and one store.
  if (!sort->compare) return merge(*sort, sort->size, true, start, middle, end);
  if (sort->size == 4) return merge(*sort, 4, false, start, middle, end);
  if (sort->size == 8) return merge(*sort, 8, false, start, middle, end);
  if (sort->size == 16) return merge(*sort, 16, false, start, middle, end);
  merge(*sort, sort->size, false, start, middle, end);
}

static void run(Sort sort, void* start, size_t count) {
  char small[1024];
  if (count < 2) return;
  sort.spare = count * sort.size <= sizeof small ? small : malloc(count * sort.size);
  sort_range(&sort, start, count);
  if (sort.spare != small) free(sort.spare);
}

void qsort(void* start, size_t count, size_t size, int (*compare)(const void*, const void*)) {
  run((Sort){.compare = compare, .size = size}, start, count);
}

void qsort_r(void* start, size_t count, size_t size,
             int (*compare)(const void*, const void*, void*), void* context) {
  run((Sort){.compare_with = compare, .context = context, .size = size}, start, count);
}
