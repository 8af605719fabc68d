// SPDX-License-Identifier: Apache-2.0
// Converts numbers to bare digits. As in glibc, there are up to 17 of them, and the number is first
// scaled with floating-point arithmetic, whose error shows in the last ones.
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { MAX_DIGITS = 17, MAX_BYTES = DBL_MAX_10_EXP + MAX_DIGITS + 4 };

static int limited(int digits) { return digits < MAX_DIGITS ? digits : MAX_DIGITS; }

int fcvt_r(double value, int places, int* point, int* negative, char* digits, size_t room) {
  *point = *negative = 0;
  if (!isfinite(value)) return snprintf(digits, room, "%f", value) < room ? 0 : -1;
  *negative = signbit(value) != 0;
  value = fabs(value);
  int zeros = 0;
  for (; zeros + places < 0 && value * 0.1 >= 1; ++zeros) value *= 0.1;
  if (snprintf(digits, room, "%.*f", places < 0 ? 0 : limited(places), value) >= room) return -1;
  *point = strcspn(digits, ".");
  if (digits[*point]) {
    memmove(digits + *point, digits + *point + 1, strlen(digits + *point));
    const int leading = value == 0 ? 0 : strspn(digits, "0");
    memmove(digits, digits + leading, strlen(digits + leading) + 1);
    *point -= leading;
  }
  *point += zeros;
  while (zeros-- > 0) strlcat(digits, "0", room);
  return 0;
}

/// Brings the magnitude between 1 and 10, and returns the exponent of ten that it has removed.
static int normalize(double* value) {
  if (*value == 0 || !isfinite(*value)) return 0;
  int exponent = 0;
  double scale = 1;
  if (fabs(*value) < 1e-307) {
    *value /= 1e-307;
    exponent = -307;
  }
  const double magnitude = fabs(*value);
  for (; magnitude * scale < 1; --exponent) scale *= 10;
  for (; magnitude >= scale * 10; ++exponent) scale *= 10;
  *value = magnitude < 1 ? *value * scale : *value / scale;
  return exponent;
}

int ecvt_r(double value, int count, int* point, int* negative, char* digits, size_t room) {
  const int exponent = normalize(&value);
  if (count <= 0 && room > 0) {
    *digits = '\0';
    *point = 1;
    *negative = isfinite(value) && signbit(value);
  } else if (fcvt_r(value, limited(count) - 1, point, negative, digits, room) != 0) {
    return -1;
  }
  *point += exponent;
  return 0;
}

char* fcvt(double value, int places, int* point, int* negative) {
  static char digits[MAX_BYTES];
  fcvt_r(value, places, point, negative, digits, sizeof digits);
  return digits;
}

char* ecvt(double value, int count, int* point, int* negative) {
  static char digits[MAX_BYTES];
  ecvt_r(value, count, point, negative, digits, sizeof digits);
  return digits;
}

char* gcvt(double value, int count, char* text) {
  sprintf(text, "%.*g", limited(count), value);
  return text;
}
