// SPDX-License-Identifier: Apache-2.0
// hypot with the bits of glibc's. It gives the absolute value of every complex number.
#include <errno.h>
#include <math.h>

/// Computes the plain root, and corrects it with one step of Newton's method. This is Borges's
/// corrected algorithm for processors without a fused multiply-add. It needs a >= b.
static double corrected_root(double a, double b) {
  const double root = __builtin_sqrt(a * a + b * b), over_a = root - a, over_b = root - b;
  const double excess = root <= 2 * b
                            ? a * (2 * over_b - a) + (over_b - 2 * (a - b)) * over_b
                            : 2 * over_a * (a - 2 * b) + ((4 * over_a - b) * b + over_a * over_a);
  return root - excess / (2 * root);
}

double hypot(double x, double y) {
  if (isinf(x) || isinf(y)) return INFINITY;
  if (isnan(x) || isnan(y)) return isnan(x) ? x : y;
  const double a = fmax(fabs(x), fabs(y)), b = fmin(fabs(x), fabs(y));
  if (a >= b * 0x1p54) return a;
  // The scale keeps the squares within range.
  const double scale = a > 0x1p511 ? 0x1p-600 : b < 0x1p-459 ? 0x1p600 : 1;
  const double result = corrected_root(a * scale, b * scale) / scale;
  if (isinf(result)) errno = ERANGE;
  return result;
}
