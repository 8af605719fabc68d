// SPDX-License-Identifier: Apache-2.0
// Conversions of numbers, exact mathematics, and random generators.
#include <wchar.h>

#include "cases.h"

#define SHOW(format, call) (errno = 0, printf(format " ", call), show_errno())
#define PARSE(format, call) (SHOW(format, call), printf("%ld; ", end - text))

TOPIC(strtol) {
  char text[200] = "", *end = text;
  const int base = between(0, 1) ? (int[]){0, 10, 16}[between(0, 2)] : between(2, 36);
  show(add_number(text));
  printf("%d: %d %ld %lld ", base, atoi(text), atol(text), atoll(text));
  PARSE("%ld", strtol(text, &end, base));
  PARSE("%lu", strtoul(text, &end, base));
  PARSE("%lld", strtoq(text, &end, base));
}

TOPIC(strtod) {
  char text[1000] = "", *end;
  const double near = any_double();
  if (between(0, 3) || !isfinite(near)) {
    add(add_number(text), ";;;;(12);(x);(; 1");
  } else {  // This is a number halfway between two doubles, or nearly.
    sprintf(text, "%.*Le", between(0, 3) ? (int)between(15, 60) : 800,
            (near + (long double)nextafter(near, 0)) / 2);
  }
  show(text);
  printf("%lx ", (union {
                   double real;
                   uint64_t bits;
                 }){atof(text)}
                     .bits);
  SHOW("%x", ((union {
                float real;
                unsigned bits;
              }){strtof(text, NULL)}
                  .bits));
  PARSE("%a", strtod(text, &end));
  PARSE("%La", strtold(text, &end));
}

TOPIC(wcstod) {
  char narrow[200] = "";
  wchar_t text[200], *end;
  show(add_number(narrow));
  mbstowcs(text, narrow, 200);
  PARSE("%a", wcstod(text, &end));
  PARSE("%ld", wcstol(text, &end, 0));
  PARSE("%lu", wcstoul(text, &end, 16));
}

TOPIC(ecvt) {
  const double value = any_double();
  int digits = between(-3, 22), point, negative;
  printf("%a %d: %s ", value, digits, gcvt(value, digits, (char[64]){0}));
  show(ecvt(value, digits, &point, &negative));
  printf("%d %d ", point, negative);
  show(fcvt(value, digits, &point, &negative));
  printf("%d %d", point, negative);
}

/// Prints a result. The sandbox's arithmetic does not keep the sign of a NaN.
static void show_real(const char* name, long double value) {
  isnan(value) ? printf("%s nan ", name) : printf("%s %La ", name, value);
}

/// Drops the sign of a zero, which glibc sometimes gets wrong if the divisor is tiny.
static double reliable_remainder(double x, double y) {
  const double result = remainder(x, y);
  return result == 0 && fabs(y) < 0x1p-960 ? 0 : result;
}
#define remainder(x, y) reliable_remainder(x, y)

#define REAL(name, ...) show_real(#name, name(__VA_ARGS__))
#define EXACT(type, s)                                                                             \
  const type x = any_double(), y = any_double(), z = any_double();                                 \
  type whole;                                                                                      \
  int n = between(-200, 200);                                                                      \
  show_real("x", x), show_real("y", y);                                                            \
  REAL(floor##s, x), REAL(ceil##s, x), REAL(trunc##s, x), REAL(round##s, x), REAL(rint##s, x);     \
  REAL(nearbyint##s, x), REAL(roundeven##s, x), REAL(logb##s, x), REAL(sqrt##s, x);                \
  REAL(fmax##s, x, y), REAL(fmin##s, x, y), REAL(fdim##s, x, y), REAL(fma##s, x, y, z);            \
  REAL(fmax##s, 0.0, -0.0), REAL(fmax##s, -0.0, 0.0), REAL(fmin##s, 0.0, -0.0),                    \
      REAL(fmin##s, -0.0, 0.0);                                                                    \
  REAL(fmod##s, x, y), REAL(remainder##s, x, y), REAL(nextafter##s, x, y), REAL(nextup##s, x);     \
  REAL(nextdown##s, x), REAL(ldexp##s, x, n), REAL(modf##s, x, &whole), show_real("whole", whole); \
  printf("%ld %lld %ld %lld %d ", lround##s(x), llround##s(x), lrint##s(x), llrint##s(x),          \
         ilogb##s(x));                                                                             \
  REAL(frexp##s, x, &n), printf("%d ", n);                                                         \
  REAL(remquo##s, x, y, &n), printf("%d", isfinite(x) && y == y && y != 0 ? n : 0)

TOPIC(exact_float) { EXACT(float, f); }
TOPIC(exact_double) { EXACT(double, ); }
TOPIC(exact_long_double) { EXACT(long double, l); }

TOPIC(domain_errors) {
  const double x = any_double(), y = any_double();
  if (isnan(x) || isnan(y)) return;
  printf("%a %a ", x, y);
#define OUTCOME(call) SHOW(#call " %.3g", call)
  OUTCOME(sqrt(x)), OUTCOME(log(x)), OUTCOME(log2(x)), OUTCOME(log10(x)), OUTCOME(log1p(x));
  OUTCOME(exp(x)), OUTCOME(pow(x, y)), OUTCOME(acos(x)), OUTCOME(asin(x)), OUTCOME(acosh(x));
  OUTCOME(atanh(x)), OUTCOME(cosh(x)), OUTCOME(sinh(x)), OUTCOME(fmod(x, y));
  OUTCOME(remainder(x, y)), OUTCOME(ldexp(x, 900)), OUTCOME(ldexp(x, -900));
}

TOPIC(random_r) {
  int buffers[2][80], value;
  struct random_data data = {0};
  const unsigned seed = any_bits();
  for (int i = 0; i < 2; ++i) initstate_r(seed + i, (char*)buffers[i], between(8, 300), &data);
  for (int turn = 0; turn < 12; ++turn) {
    if (turn == 4) setstate_r((char*)buffers[0], &data);
    if (turn == 8) srandom_r(seed / 3, &data);
    random_r(&data, &value);
    printf("%d ", value);
  }
}

TOPIC(rand48) {
  static struct drand48_data data;
  unsigned short words[7];
  double reals[2];
  long integers[4], seed = any_bits();
  for (int i = 0; i < 7; ++i) words[i] = any_bits();
  if (seed % 4 == 1) srand48(seed), srand48_r(seed, &data);
  if (seed % 4 == 2) printf("%d ", *seed48(words)), seed48_r(words, &data);
  if (seed % 4 == 3) lcong48(words), lcong48_r(words, &data);
  drand48_r(&data, reals), erand48_r(words, &data, reals + 1);
  lrand48_r(&data, integers), nrand48_r(words, &data, integers + 1);
  mrand48_r(&data, integers + 2), jrand48_r(words, &data, integers + 3);
  show_bytes(reals, sizeof reals);
  show_bytes(integers, sizeof integers);
  printf("%a %a ", drand48(), erand48(words));
  printf("%ld %ld ", lrand48(), nrand48(words));
  printf("%ld %ld", mrand48(), jrand48(words));
}
