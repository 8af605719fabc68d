// SPDX-License-Identifier: Apache-2.0
// Functions that are one instruction in WebAssembly. musl's portable ones take dozens.
#include <errno.h>
#include <math.h>

double sqrt(double x) {
  if (!(x < 0)) return __builtin_sqrt(x);
  errno = EDOM;
  return -NAN;
}

float sqrtf(float x) {
  if (!(x < 0)) return __builtin_sqrtf(x);
  errno = EDOM;
  return -NAN;
}

double floor(double x) { return __builtin_floor(x); }
double rint(double x) { return __builtin_rint(x); }
