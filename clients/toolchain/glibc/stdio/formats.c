// SPDX-License-Identifier: Apache-2.0
// Formats as tolerantly as glibc. musl computes with long double, which is slow in
// WebAssembly, so libraries/adaptations.sh makes a second copy of its code that uses double.
#include <errno.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../../linux/trap.h"

#define DIGITS "0123456789"

/// The copies of vfprintf return this for a format that musl rejects, before they write anything.
enum { REJECTED = -2 };

int __vfprintf_double(FILE* file, const char* format, va_list arguments);
int __vfprintf_long(FILE* file, const char* format, va_list arguments);

static const char* skip_count(const char* at) {
  if (*at != '*') return at + strspn(at, DIGITS);
  const char* end = at + 1 + strspn(at + 1, DIGITS);
  return *end == '$' ? end + 1 : at + 1;
}

/// Writes the text that glibc prints for an unknown conversion, as in "100%\n". That has the flags
/// in a fixed order, without those that others override.
static char* spell_unknown(char* to, const char* flags, const char* width, const char* end) {
  *to++ = '%';
  for (const char* flag = "#'+ -0I"; *flag; ++flag) {
    if (!memchr(flags, *flag, width - flags)) continue;
    *to++ = *flag;
    if (*flag == '+' || *flag == '-') ++flag;
  }
  to = mempcpy(to, width, end - width);
  if (to[-1] == '.') *to++ = '0';
  return to;
}

/// Copies one conversion, whose % is already copied, in its standard spelling. Returns the rest of
/// the format, or null if that ends too early.
static const char* standardize(const char* from, char** to) {
  const size_t position = strspn(from, DIGITS);
  const char* flags = position > 0 && from[position] == '$' ? from + position + 1 : from;
  const char *width = flags + strspn(flags, "#'+ -0I"), *size = skip_count(width);
  if (*size == '.') size = skip_count(size + 1);
  const size_t sizes =
      !strncmp(size, "hh", 2) || !strncmp(size, "ll", 2) ? 2 : strspn(size, "hlLqjzZt") > 0;
  const char* letter = size + sizes;
  if (!*letter) return NULL;
  if (*letter == '%') {
    *(*to)++ = '%';
    return letter + 1;
  }
  if (!strchr("bBdiouxXnaAeEfFgGcCsSpm", *letter)) {
    *to = spell_unknown(*to, flags, width, size);
    return letter;
  }
  for (; from < size; ++from) {
    if (*from != 'I') *(*to)++ = *from;
  }
  if (sizes > 0 && strchr("bBdiouxXn", *letter)) {
    *to = *size == 'h' ? mempcpy(*to, size, sizes) : stpcpy(*to, "l");
  } else if (strchr("aAeEfFgG", *letter) &&
             (*size == 'L' || *size == 'q' || !strncmp(size, "ll", 2))) {
    *(*to)++ = 'L';
  } else if (strchr("cs", *letter) && *size == 'l') {
    *(*to)++ = 'l';
  }
  return letter;
}

/// A function with an array of variable length costs a thread a stack of full size.
__attribute__((noinline)) static int print_standardized(FILE* file, const char* format,
                                                        va_list arguments) {
  char standard[2 * strlen(format) + 1], *to = standard;
  const char* from = format;
  while (from && (*to++ = *from)) from = *from == '%' ? standardize(from + 1, &to) : from + 1;
  to[-1] = '\0';
  const int result = __vfprintf_long(file, standard, arguments);
  if (result == REJECTED) TRAP("printf cannot use the format ", format);
  return from ? result : -1;
}

int vfprintf(FILE* file, const char* format, va_list arguments) {
  const int error = errno;
  int result = (strchr(format, 'L') ? __vfprintf_long : __vfprintf_double)(file, format, arguments);
  if (result != REJECTED) return result;
  errno = error;
  return print_standardized(file, format, arguments);
}

/// Formats into a copy, because programs append with sprintf(text, "%s...", text).
int vsprintf(char* text, const char* format, va_list arguments) {
  char small[1024];
  const int size = vsnprintf(small, sizeof small, format, arguments);
  if (size < 0) {
    strcpy(text, small);  // This is the text before the fault, such as a % at the end.
    return size;
  }
  char* copy = size < sizeof small ? small : malloc(size + 1L);
  if (copy != small) vsnprintf(copy, size + 1L, format, arguments);
  memcpy(text, copy, size + 1L);
  if (copy != small) free(copy);
  return size;
}

/// Scales and rounds a significand between 1 and 2 for %a. glibc does not normalise a subnormal
/// number, and puts four bits of a long double before the point.
long double __vcp_hexadecimal_digits(long double value, int* exponent, int places, int is_long) {
  if (value == 0) return 0;
  const int lowest = is_long ? -16385 : -1022, wanted = is_long ? *exponent - 3 : *exponent;
  const int printed = wanted < lowest ? lowest : wanted;
  value = scalbnl(value, *exponent - printed);
  if (places >= 0 && places < 16) value = scalbnl(rintl(scalbnl(value, 4 * places)), -4 * places);
  *exponent = value < 16 ? printed : printed + 4;
  return value < 16 ? value : 1;
}
