// SPDX-License-Identifier: Apache-2.0
// Formats and parses as tolerantly as glibc. musl computes with long double, which is slow in
// WebAssembly, so ../libraries/additions.sh makes a second copy of its code that uses double.
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../linux/trap.h"

/// The copies of vfprintf return this for a format that musl rejects, before they write anything.
enum { REJECTED = -2 };

int __vfprintf_double(FILE* file, const char* format, va_list arguments);
int __vfprintf_long(FILE* file, const char* format, va_list arguments);
double __floatscan_double(FILE* file, int precision, int accepts_prefix);
long double __floatscan_long(FILE* file, int precision, int accepts_prefix);

/// Copies one conversion, whose % is already copied, in its standard spelling. glibc prints an
/// unknown one as text, as in "100%\n".
static const char* standardize(const char* from, char** to) {
  const size_t flags = strspn(from, "0123456789$#-+ '.*"), sizes = strspn(from + flags, "hlLqjzZt");
  const char *size = from + flags, *letter = size + sizes;
  if (!*letter || !strchr("diouxXnaAeEfFgGcCsSpm", *letter)) {
    if (*letter == 'b' || *letter == 'B') UNSUPPORTED("printf with %b");
    if (*letter)
      *(*to)++ = '%';
    else
      --*to;
    return !*letter ? letter : *letter == '%' ? letter + 1 : from;
  }
  *to = mempcpy(*to, from, flags);
  if (sizes > 0 && strchr("diouxXn", *letter)) {
    *to = *size == 'h' ? mempcpy(*to, size, sizes) : stpcpy(*to, "l");
  } else if (strchr("aAeEfFgG", *letter) &&
             (*size == 'L' || *size == 'q' || !strncmp(size, "ll", 2))) {
    *(*to)++ = 'L';
  } else if (strchr("cs", *letter) && *size == 'l') {
    *(*to)++ = 'l';
  }
  return letter;
}

int vfprintf(FILE* file, const char* format, va_list arguments) {
  const int error = errno;
  int result = (strchr(format, 'L') ? __vfprintf_long : __vfprintf_double)(file, format, arguments);
  if (result != REJECTED) return result;
  errno = error;
  char standard[2 * strlen(format) + 1], *to = standard;
  for (const char* from = format; (*to++ = *from);)
    from = *from == '%' ? standardize(from + 1, &to) : from + 1;
  result = __vfprintf_long(file, standard, arguments);
  if (result == REJECTED) TRAP("printf cannot use the format ", format);
  return result;
}

/// Formats into a copy, because programs append with sprintf(text, "%s...", text).
int vsprintf(char* text, const char* format, va_list arguments) {
  char small[1024];
  const int size = vsnprintf(small, sizeof small, format, arguments);
  if (size < 0) return size;
  char* copy = size < sizeof small ? small : malloc(size + 1L);
  if (copy != small) vsnprintf(copy, size + 1L, format, arguments);
  memcpy(text, copy, size + 1L);
  if (copy != small) free(copy);
  return size;
}

long double __floatscan(FILE* file, int precision, int accepts_prefix) {
  enum { LONG_DOUBLE = 2 };
  if (precision == LONG_DOUBLE) return __floatscan_long(file, precision, accepts_prefix);
  return __floatscan_double(file, precision, accepts_prefix);
}
