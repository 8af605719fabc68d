// SPDX-License-Identifier: Apache-2.0
// Parses numbers in wide strings by way of a narrow copy.
#include <stdlib.h>
#include <wchar.h>
#include <wctype.h>

/// Copies the leading spaces, and then the characters that could belong to a number.
static char* narrow(const wchar_t* text) {
  size_t spaces = 0;
  while (iswspace(text[spaces])) ++spaces;
  size_t size = spaces;
  while (text[size] > 0 && text[size] < 128 &&
         (iswalnum(text[size]) || wcschr(L"+-.()_", text[size])))
    ++size;
  char* copy = calloc(size + 1, 1);
  for (size_t i = 0; i < size; ++i) copy[i] = i < spaces ? ' ' : text[i];
  return copy;
}

#define PARSER(type, suffix)                               \
  type wcsto##suffix(const wchar_t* text, wchar_t** end) { \
    char *copy = narrow(text), *rest;                      \
    const type value = strto##suffix(copy, &rest);         \
    if (end) *end = (wchar_t*)text + (rest - copy);        \
    free(copy);                                            \
    return value;                                          \
  }

PARSER(float, f)
PARSER(double, d)
PARSER(long double, ld)
