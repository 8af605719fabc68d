// SPDX-License-Identifier: Apache-2.0
// Functions that are one instruction in WebAssembly. musl's portable ones take dozens.
#include <errno.h>
#include <math.h>

double sqrt(double x) {
  if (x < 0) errno = EDOM;
  return __builtin_sqrt(x);
}

float sqrtf(float x) { return sqrt(x); }
double floor(double x) { return __builtin_floor(x); }
double rint(double x) { return __builtin_rint(x); }
