// SPDX-License-Identifier: Apache-2.0
// Functions that musl lacks. If configure did not find them, it would choose other code than on
// Linux.
#include <errno.h>
#include <limits.h>
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <unistd.h>

void arc4random_buf(void* buffer, size_t size) { getrandom(buffer, size, 0); }

unsigned arc4random(void) {
  unsigned value;
  arc4random_buf(&value, sizeof value);
  return value;
}

unsigned arc4random_uniform(unsigned bound) {
  if (bound == 0) return 0;
  unsigned value = arc4random();
  while (value < -bound % bound) value = arc4random();
  return value % bound;
}

void* reallocarray(void* block, size_t count, size_t size) {
  if (!__builtin_mul_overflow(count, size, &size)) return realloc(block, size);
  errno = ENOMEM;
  return NULL;
}

void* rawmemchr(const void* bytes, int wanted) {
  while (*(const char*)bytes != (char)wanted) ++bytes;
  return (void*)bytes;
}

char* canonicalize_file_name(const char* path) { return realpath(path, NULL); }
char* getwd(char* path) { return getcwd(path, PATH_MAX); }
int fcloseall(void) { return fflush(NULL); }  // glibc's leaves the streams usable too.

long long strtoq(const char* text, char** end, int base) { return strtol(text, end, base); }
unsigned long long strtouq(const char* text, char** end, int base) {
  return strtoul(text, end, base);
}

#define IN_ANY_LOCALE(type, name)                                          \
  type name##_l(const char* text, char** end, int base, locale_t locale) { \
    return name(text, end, base);                                          \
  }

IN_ANY_LOCALE(long, strtol)
IN_ANY_LOCALE(long long, strtoll)
IN_ANY_LOCALE(unsigned long, strtoul)
IN_ANY_LOCALE(unsigned long long, strtoull)
