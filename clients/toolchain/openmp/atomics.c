// SPDX-License-Identifier: Apache-2.0
// Atomic operations on values that are too large for an instruction, such as a long double.
#include <stdbool.h>
#include <string.h>

// The compiler reserves the names, so only the symbols have them.
void load(size_t size, void* object, void* result, int order) __asm__("__atomic_load");
void store(size_t size, void* object, void* value, int order) __asm__("__atomic_store");
bool compare_exchange(size_t size, void* object, void* expected, void* value, int order,
                      int failure_order) __asm__("__atomic_compare_exchange");

weak void load(size_t size, void* object, void* result, int) { memcpy(result, object, size); }
weak void store(size_t size, void* object, void* value, int) { memcpy(object, value, size); }

weak bool compare_exchange(size_t size, void* object, void* expected, void* value, int, int) {
  if (memcmp(object, expected, size) != 0) {
    memcpy(expected, object, size);
    return false;
  }
  memcpy(object, value, size);
  return true;
}
