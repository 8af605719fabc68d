// SPDX-License-Identifier: Apache-2.0
// Copies, fills and compares sixteen bytes at a time. The bulk instructions call the host, which
// pays only for large blocks. As in glibc, memcpy tolerates an overlap.
#include <stddef.h>
#include <stdint.h>
#include <wasm_simd128.h>

enum { BULK_FROM = 256 };

/// Copies between one and two times the size of the type.
#define COPY_ENDS(type)                                                                       \
  do {                                                                                        \
    typedef type __attribute__((aligned(1))) Part;                                            \
    const Part first = *(const Part*)from, last = *(const Part*)(from + size - sizeof(Part)); \
    *(Part*)to = first;                                                                       \
    *(Part*)(to + size - sizeof(Part)) = last;                                                \
    return to;                                                                                \
  } while (0)

void* memmove(void* to, const void* from, size_t size) {
  if (size <= 32) {
    if (size >= 16) COPY_ENDS(v128_t);
    if (size >= 8) COPY_ENDS(uint64_t);
    if (size >= 4) COPY_ENDS(uint32_t);
    if (size >= 2) COPY_ENDS(uint16_t);
    if (size == 1) COPY_ENDS(uint8_t);
    return to;
  }
  if (size >= BULK_FROM || (size_t)(to - from) < size) return __builtin_memmove(to, from, size);
  const v128_t last = wasm_v128_load(from + size - 16);
  for (size_t at = 0; at < size - 16; at += 16) wasm_v128_store(to + at, wasm_v128_load(from + at));
  wasm_v128_store(to + size - 16, last);
  return to;
}

void* memcpy(void* to, const void* from, size_t size) __attribute__((alias("memmove")));

void* memset(void* to, int byte, size_t size) {
  if (size >= BULK_FROM) return __builtin_memset(to, byte, size);
  if (size < 16) {
    while (size > 0) ((volatile char*)to)[--size] = byte;
    return to;
  }
  for (size_t at = 0; at < size - 16; at += 16) wasm_v128_store(to + at, wasm_i8x16_splat(byte));
  wasm_v128_store(to + size - 16, wasm_i8x16_splat(byte));
  return to;
}

int memcmp(const void* left, const void* right, size_t size) {
  const unsigned char *a = left, *b = right, *end = a + size;
  while (end - a >= 16 && !wasm_v128_any_true(wasm_v128_load(a) ^ wasm_v128_load(b)))
    a += 16, b += 16;
  while (a < end && *a == *b) ++a, ++b;
  return a < end ? *a - *b : 0;
}
