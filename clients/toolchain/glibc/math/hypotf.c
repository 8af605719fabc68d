// SPDX-License-Identifier: Apache-2.0
// hypotf with the bits of glibc's. musl would round the sum to a float before taking its root.
#include <errno.h>
#include <math.h>

float hypotf(float x, float y) {
  if (isinf(x) || isinf(y)) return INFINITY;
  if (isnan(x) || isnan(y)) return isnan(x) ? x : y;
  const float result = __builtin_sqrt((double)x * x + (double)y * y);
  if (isinf(result)) errno = ERANGE;
  return result;
}
