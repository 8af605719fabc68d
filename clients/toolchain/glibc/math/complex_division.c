// SPDX-License-Identifier: Apache-2.0
// Computes (a + bi) / (c + di) with the bits of GCC's runtime library. clang's has another formula.
#include <complex.h>
#include <float.h>
#include <math.h>

static double direction(double x) { return copysign(isinf(x) != 0, x); }

/// Replaces a quotient of two NaNs with the infinity or zero that Annex G of the C standard
/// requires.
static double complex recover(double complex quotient, double a, double b, double c, double d,
                              int is_float) {
  if (!isnan(creal(quotient)) || !isnan(cimag(quotient))) return quotient;
  if (c == 0 && d == 0) return CMPLX(a, b) * copysign(INFINITY, c);
  double size = 0;
  if ((isinf(a) || isinf(b)) && isfinite(c) && isfinite(d)) {
    a = direction(a), b = direction(b), size = INFINITY;
  } else if ((isinf(c) || isinf(d)) && isfinite(a) && isfinite(b)) {
    c = direction(c), d = direction(d);
  } else {
    return quotient;
  }
  const double complex product = CMPLX(a * c + b * d, b * c - a * d);
  return (is_float ? (float complex)product : product) * size;
}

/// Returns a power of two for all four parts that avoids overflow and subnormal numbers.
static double scale_for(double a, double b, double divisor) {
  const double large = DBL_MAX / 2 * DBL_EPSILON;
  const int has_room = a < large && b < large && divisor < large;
  if (divisor >= DBL_MAX / 2) return 0.5;
  return divisor < DBL_EPSILON || (has_room && (a < DBL_MIN || b < DBL_MIN)) ? 1 / DBL_EPSILON : 1;
}

/// Divides by Smith's method. It needs |c| >= |d|.
static double complex smith(double a, double b, double c, double d) {
  const double ratio = d / c, divisor = c + d * ratio;
  if (fabs(ratio) > DBL_MIN) return CMPLX(a + b * ratio, b - a * ratio) / divisor;
  return CMPLX(a + d * (b / c), b - d * (a / c)) / divisor;
}

double complex __divdc3(double a, double b, double c, double d) {
  const int is_steep = fabs(c) < fabs(d);
  const double scale = scale_for(fabs(a), fabs(b), fabs(is_steep ? d : c));
  a *= scale, b *= scale, c *= scale, d *= scale;
  return recover(is_steep ? smith(b, -a, d, -c) : smith(a, b, c, d), a, b, c, d, /*is_float=*/0);
}

/// Uses the plain formula, for which a double has enough range and precision.
float complex __divsc3(float a, float b, float c, float d) {
  const double norm = (double)c * c + (double)d * d;
  const double complex product =
      CMPLX((double)a * c + (double)b * d, (double)b * c - (double)a * d);
  return recover(product / norm, a, b, c, d, /*is_float=*/1);
}
