// SPDX-License-Identifier: Apache-2.0
// Prints a hash of many results of each function about which the linker does not warn.
#define _GNU_SOURCE
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CHECK(expression)                                                                  \
  do {                                                                                     \
    unsigned long sum = 0, bits;                                                           \
    for (int i = 0; i < 100000; ++i) {                                                     \
      const double x = ldexp(drand48(), i % 16 - 6), y = (drand48() - 0.5) * (i % 40 + 1); \
      const double result = expression;                                                    \
      memcpy(&bits, &result, sizeof bits);                                                 \
      sum = (sum ^ bits ^ sum >> 29) * 0x100000001b3;                                      \
    }                                                                                      \
    printf("%s %lx\n", #expression, sum);                                                  \
  } while (0)
#define CHECK_BOTH(name, ...) \
  CHECK(name(__VA_ARGS__));   \
  CHECK(name##f(__VA_ARGS__))

int main(int count, char** arguments) {
  CHECK_BOTH(exp, x * y);
  CHECK_BOTH(exp2, y);
  CHECK_BOTH(log, x);
  CHECK_BOTH(log2, x);
  CHECK_BOTH(log10, x);
  CHECK_BOTH(pow, x, y);
  CHECK(pow(2, y));
  CHECK(pow(10, y));
  CHECK(pow(x, 2));
  CHECK(pow(x, 0.5));
  CHECK_BOTH(sqrt, x);
  CHECK_BOTH(fmod, x, y);
  CHECK_BOTH(round, y);
  errno = 0;
  printf("%g ", exp(1000.0 * count));
  printf("%d %d\n", errno, isinf(log(count - 1)));
}
