// SPDX-License-Identifier: Apache-2.0
// Prints results that differ between compilers and processors.
#include <emmintrin.h>
#include <float.h>
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

typedef struct {
  int value;
} Box;

static int counter;
static int next(void) { return ++counter; }
static int join(int a, int b) { return 100 * a + b; }
static int unbox(int a, Box b, Box c) { return a + 10 * b.value + 100 * c.value; }
static Box box(int value) { return (Box){value}; }

static void order(int yes) {
  int (*pointer)(int, int) = join;
  printf("%d %d %d\n", next(), counter, next());
  printf("%d %d\n", join(next(), join(next(), next())), pointer(next() * 2, next()));
  printf("%d %d %d\n", next(), yes ? join(next(), next()) : 0, yes && join(next(), next()) > 5);
  printf("%d\n", unbox(next(), box(2), box(3)));
}

static double add(int count, ...) {
  va_list list;
  va_start(list, count);
  double sum = 0;
  while (count-- > 0) sum += count % 3 ? va_arg(list, int) : va_arg(list, double);
  va_end(list);
  return sum;
}

static void conversions(void) {
  static volatile double values[] = {-1.5, 300.5, 3e9, -3e9, 1e10, 1e19, 1e30, -INFINITY, NAN};
  for (int i = 0; i < 9; ++i) {
    const double x = values[i];
    printf("%d %u %ld %lu %d %d %d\n", (int)x, (unsigned)x, (long)x, (unsigned long)x, (short)x,
           (unsigned char)x, (int)(float)x);
  }
}

static void long_doubles(void) {
  long double x = 0.1L, epsilon = 1;
  for (int i = 0; i < 1000; ++i) x = 3.99L * x * (1 - x) + sqrtl(x) / 100000;
  while (1 + epsilon / 2 > 1) epsilon /= 2;
  printf("%.25Lg %Lg %Lg %d\n", x, epsilon, LDBL_EPSILON, LDBL_DIG);
  printf("%.15Lg %.15Lg %.15Lg\n", expl(-5000 * x), logl(x * 1e-1000L), powl(x, 3000.5L));
}

typedef struct {
  char value;
} Byte;
typedef struct {
  float value;
} Single;

static void small_structures(int count, ...) {
  va_list list;
  va_start(list, count);
  while (count-- > 0) {
    printf("%d ", va_arg(list, Byte).value);
    printf("%g ", va_arg(list, Single).value);
    printf("%d\n", __builtin_va_arg(list, int));
  }
  va_end(list);
}

int main(int count, char** arguments, char** environment) {
  printf("%zu %zu %zu %d\n", sizeof(long), sizeof(void*), sizeof L'a', (char)200);
  printf("%d %d %ld %d\n", strlen("one"), strlen("three"), count, count);
  printf("%g\n", add(6, 1, -2, 0.5, 3, 4, 0.25));
  small_structures(2, (Byte){-1}, (Single){0.5}, 2, (Byte){3}, (Single){-4}, 5);
  order(count);
  conversions();
  long_doubles();
#ifdef __SSE2__
  printf("%x\n", _mm_movemask_epi8(_mm_adds_epi16(_mm_set1_epi16(32767), _mm_set1_epi32(count))));
#endif
  sigjmp_buf place;
  if (!sigsetjmp(place, 1)) siglongjmp(place, 1);
  return 256 + 10;
}
