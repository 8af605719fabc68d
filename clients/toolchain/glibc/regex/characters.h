// SPDX-License-Identifier: Apache-2.0
// Character handling for both regular expressions and fnmatch.
#pragma once
#include <limits.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <wctype.h>

/// Reads one character of the current locale, or one byte if that is not the start of any.
static inline int next_character(const char** at) {
  wchar_t wide;
  const int size = **at & 0x80 && MB_CUR_MAX > 1 ? mbtowc(&wide, *at, MB_LEN_MAX) : 0;
  if (size <= 0) return (unsigned char)*(*at)++;
  *at += size;
  return wide;
}

/// Skips the prefix if the text begins with it.
static inline bool skip(const char** at, const char* prefix) {
  if (strncmp(*at, prefix, strlen(prefix)) != 0) return false;
  *at += strlen(prefix);
  return true;
}

/// Returns the class with a name such as "alpha", or 0.
static inline wctype_t class_named(const char* name, size_t size) {
  char copy[8] = "";
  return size < sizeof copy ? wctype(memcpy(copy, name, size)) : 0;
}
