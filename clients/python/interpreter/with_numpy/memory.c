// SPDX-License-Identifier: Apache-2.0
// Replaces the C library's word-by-word copies. The bulk instructions call into the host, which
// pays off only for larger sizes. Compile this file with -fno-builtin and -mbulk-memory.
#include <stddef.h>
#include <stdint.h>

typedef uint64_t __attribute__((may_alias, aligned(1))) Word;

enum { BULK_FROM = 128 };

void* memmove(void* to, const void* from, size_t size) {
  char* target = to;
  const char* source = from;
  if (size >= BULK_FROM) return __builtin_memmove(to, from, size);
  if (target < source || target >= source + size) {
    size_t at = 0;
    for (; at + 8 <= size; at += 8) *(Word*)(target + at) = *(const Word*)(source + at);
    for (; at < size; ++at) target[at] = source[at];
  } else {
    for (; size >= 8; size -= 8) *(Word*)(target + size - 8) = *(const Word*)(source + size - 8);
    for (; size > 0; --size) target[size - 1] = source[size - 1];
  }
  return to;
}

void* memcpy(void* to, const void* from, size_t size) __attribute__((alias("memmove")));

void* memset(void* to, int byte, size_t size) {
  char* target = to;
  if (size >= BULK_FROM) return __builtin_memset(to, byte, size);
  size_t at = 0;
  for (; at + 8 <= size; at += 8) *(Word*)(target + at) = (uint8_t)byte * 0x0101010101010101ULL;
  for (; at < size; ++at) target[at] = (char)byte;
  return to;
}
