// SPDX-License-Identifier: Apache-2.0
// Prints hashes of the operations on complex numbers that Eigen's decompositions need.
#include <complex.h>
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/// Draws a number whose exponent is within `range` of `middle`, or sometimes an edge value.
static double draw(int middle, int range) {
  static const double kEdges[] = {0, 1, INFINITY, FLT_MAX, DBL_MIN, DBL_MAX, 1e-320, 1e-44};
  const double fraction = drand48() - 0.5;
  if (rand() % 64 == 0) return NAN;
  if (rand() % 8 == 0) return copysign(kEdges[rand() % 8], fraction);
  return ldexp(fraction / 3, middle + rand() % (2 * range) - range);
}

static unsigned long mix(unsigned long hash, double number) {
  unsigned long bits = 1;
  if (!isnan(number)) memcpy(&bits, &number, sizeof bits);
  return (hash ^ bits ^ hash >> 29) * 0x100000001b3;
}

#define CHECK(Real, exponents, expression)                                                  \
  do {                                                                                      \
    unsigned long hash = 0;                                                                 \
    for (int i = 0; i < 200000; ++i) {                                                      \
      union {                                                                               \
        Real parts[4];                                                                      \
        Real complex numbers[2];                                                            \
      } drawn;                                                                              \
      const int middle = i % (2 * exponents) - exponents;                                   \
      for (int part = 0; part < 4; ++part)                                                  \
        drawn.parts[part] = i % 3 ? draw(middle, i % 3 == 1 ? 2 : 40) : draw(0, exponents); \
      const Real complex a = drawn.numbers[0], b = drawn.numbers[1], result = expression;   \
      hash = mix(mix(hash, creal(result)), cimag(result));                                  \
    }                                                                                       \
    printf("%s %s %lx\n", #Real, #expression, hash);                                        \
  } while (0)

int main(void) {
  CHECK(double, 1075, (a * b));
  CHECK(double, 1075, a / b);
  CHECK(double, 1075, cabs(a));
  CHECK(float, 150, (a * b));
  CHECK(float, 150, a / b);
  CHECK(float, 150, cabsf(a));
}
