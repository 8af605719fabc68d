// SPDX-License-Identifier: Apache-2.0
// The functions of f2c.h that are too long to be inlined.
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "f2c.h"

// SciPy exports these.
extern logical lsame_(const char* a, const char* b);
extern logical sisnan_(const real* x);
extern logical disnan_(const doublereal* x);

/// Prints what OpenBLAS prints. The routine then returns, and its caller raises an exception.
void report_illegal_argument(const char* routine, const integer* position, ftnlen length) {
  fprintf(stderr, " ** On entry to %.*s parameter number %2d had an illegal value\n", length,
          routine, *position);
}

// Fortran pads strings with spaces.
static unsigned char letter(const char* text, ftnlen length, int i) {
  return i < length ? text[i] : ' ';
}

void s_copy(char* result, const char* text, ftnlen length, ftnlen text_length) {
  for (int i = 0; i < length; ++i) result[i] = letter(text, text_length, i);
}

integer s_cmp(const char* a, const char* b, ftnlen a_length, ftnlen b_length) {
  int difference = 0;
  for (int i = 0; difference == 0 && i < max(a_length, b_length); ++i) {
    difference = letter(a, a_length, i) - letter(b, b_length, i);
  }
  return difference;
}

void s_cat(char* result, char** parts, const ftnlen* lengths, const integer* count, ftnlen length) {
  for (int i = 0, done = 0; i < *count && done < length; done += lengths[i++]) {
    s_copy(result + done, parts[i], length - done, lengths[i]);
  }
}

// MAXLOC counts from 1, and passes over NaNs unless all elements are.
#define MAXLOC(name, Float)                                             \
  integer name(const Float* x, integer count) {                         \
    integer best = 0;                                                   \
    for (integer i = 1; i < count; ++i) {                               \
      if (x[i] > x[best] || (isnan(x[best]) && !isnan(x[i]))) best = i; \
    }                                                                   \
    return count > 0 ? best + 1 : 0;                                    \
  }

// Dividing by the larger part first avoids overflow, and is exact for a real divisor.
#define DIVIDE(name, Complex, Float)                                                   \
  void name(Complex* result, const Complex* a, const Complex* b) {                     \
    if (abs(b->r) < abs(b->i)) {                                                       \
      const Float ratio = b->r / b->i, size = b->r * ratio + b->i;                     \
      *result = (Complex){(a->r * ratio + a->i) / size, (a->i * ratio - a->r) / size}; \
    } else {                                                                           \
      const Float ratio = b->i / b->r, size = b->i * ratio + b->r;                     \
      *result = (Complex){(a->i * ratio + a->r) / size, (a->i - a->r * ratio) / size}; \
    }                                                                                  \
  }

#define POWER(name, Complex, Float)                                         \
  void name(Complex* result, const Complex* z, const integer* n) {          \
    Float _Complex power = 1, factor = __builtin_complex(z->r, z->i);       \
    if (*n < 0) factor = 1 / factor;                                        \
    for (unsigned bits = abs(*n); bits != 0; bits /= 2, factor *= factor) { \
      if (bits % 2) power *= factor;                                        \
    }                                                                       \
    memcpy(result, &power, sizeof *result);                                 \
  }

#define FROM_LIBC(name, Complex, Float, function)                                     \
  void name(Complex* result, const Complex* z) {                                      \
    const Float _Complex value = __builtin_##function(__builtin_complex(z->r, z->i)); \
    memcpy(result, &value, sizeof *result);                                           \
  }

MAXLOC(r_maxloc, float)
MAXLOC(d_maxloc, double)
DIVIDE(c_div, complex, float)
DIVIDE(z_div, doublecomplex, double)
POWER(pow_ci, complex, float)
POWER(pow_zi, doublecomplex, double)
FROM_LIBC(c_sqrt, complex, float, csqrtf)
FROM_LIBC(z_sqrt, doublecomplex, double, csqrt)
FROM_LIBC(c_exp, complex, float, cexpf)
FROM_LIBC(z_exp, doublecomplex, double, cexp)
