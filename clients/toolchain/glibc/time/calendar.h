// SPDX-License-Identifier: Apache-2.0
// Calendar helpers for strftime and strptime. Years are counted from 0, not from 1900.
#pragma once
#include <stdbool.h>
#include <stddef.h>

static inline long modulo(long value, long divisor) {
  return (value % divisor + divisor) % divisor;
}

static inline long floor_divide(long value, long divisor) {
  return (value - modulo(value, divisor)) / divisor;
}

static inline bool is_leap(long year) {
  return year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
}

/// Returns the format that a conversion abbreviates in the C locale, or null.
static inline const char* expansion_of(char letter) {
  switch (letter) {
    case 'c':
      return "%a %b %e %H:%M:%S %Y";
    case 'D':
    case 'x':
      return "%m/%d/%y";
    case 'F':
      return "%Y-%m-%d";
    case 'r':
      return "%I:%M:%S %p";
    case 'R':
      return "%H:%M";
    case 'T':
    case 'X':
      return "%H:%M:%S";
    default:
      return NULL;
  }
}
