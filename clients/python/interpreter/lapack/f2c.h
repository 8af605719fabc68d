// SPDX-License-Identifier: Apache-2.0
// Supports the C that f2c generates. Unlike f2c's own library, these functions are inlined, keep
// single precision, and treat signed zeros and division by zero as gfortran does.
#ifndef VCP_F2C_H
#define VCP_F2C_H

#include "host.h"

typedef int integer, logical, ftnlen;
typedef float real;
typedef double doublereal;
typedef char* address;
typedef logical (*L_fp)();
typedef struct {
  real r, i;
} complex;
typedef struct {
  doublereal r, i;
} doublecomplex;

enum { FALSE_, TRUE_ };

#define abs(x) __builtin_elementwise_abs(x)
#define min(a, b) ((a) <= (b) ? (a) : (b))
#define max(a, b) ((a) >= (b) ? (a) : (b))
#define dabs abs
#define dmin min
#define dmax max
#define sqrt(x) _Generic((x), float: __builtin_sqrtf(x), default: __builtin_sqrt(x))
#define log __builtin_log
#define sin __builtin_sin
#define cos __builtin_cos
#define atan2 __builtin_atan2
#define d_lg10(x) __builtin_log10(*(x))
#define r_lg10 d_lg10
#define d_sign(a, b) __builtin_copysign(*(a), *(b))
#define r_sign(a, b) __builtin_copysignf(*(a), *(b))
#define i_nint(x) ((integer)__builtin_round(*(x)))
#define i_dnnt i_nint
#define pow_dd(x, y) __builtin_pow(*(x), *(y))
#define pow_di(x, n) __builtin_powi(*(x), *(n))
#define pow_ri(x, n) __builtin_powif(*(x), *(n))
#define pow_ii(x, n) ((integer)__builtin_powi(*(x), *(n)))
#define d_imag(z) ((z)->i)
#define r_imag d_imag
#define z_abs(z) __builtin_hypot((z)->r, (z)->i)
#define c_abs(z) __builtin_hypotf((z)->r, (z)->i)
#define d_cnjg(result, z) ((result)->r = (z)->r, (result)->i = -(z)->i)
#define r_cnjg d_cnjg
#define i_len(text, length) (length)

// fortran77.py writes calls of these for intrinsic functions that f2c lacks.
#define iceiling_(x) ((integer)__builtin_ceil(*(x)))
#define iexponent_(x) (*(x) == 0 ? 0 : __builtin_ilogb(*(x)) + 1)
#define la_isnan_(x) __builtin_isnan(*(x))
#define maxloc_(x, count) _Generic(*(x), float: r_maxloc, double: d_maxloc)(x, *(count))

integer r_maxloc(const real* x, integer count);
integer d_maxloc(const doublereal* x, integer count);
void c_div(complex* result, const complex* a, const complex* b);
void z_div(doublecomplex* result, const doublecomplex* a, const doublecomplex* b);
void c_sqrt(complex* result, const complex* z);
void z_sqrt(doublecomplex* result, const doublecomplex* z);
void c_exp(complex* result, const complex* z);
void z_exp(doublecomplex* result, const doublecomplex* z);
void pow_ci(complex* result, const complex* z, const integer* n);
void pow_zi(doublecomplex* result, const doublecomplex* z, const integer* n);
void s_cat(char* result, char** parts, const ftnlen* lengths, const integer* count, ftnlen length);
void s_copy(char* result, const char* text, ftnlen length, ftnlen text_length);
integer s_cmp(const char* a, const char* b, ftnlen a_length, ftnlen b_length);

// numpy has an xerbla_ with another signature.
#define xerbla_ report_illegal_argument
void report_illegal_argument(const char* routine, const integer* position, ftnlen length);

/// Returns whether two letters are the same but for their case.
inline logical lsame_(const char* a, const char* b) {
  return *a == *b || ((*a ^ *b) == ' ' && (*b | ' ') >= 'a' && (*b | ' ') <= 'z');
}

inline logical sisnan_(const real* x) { return __builtin_isnan(*x); }
inline logical disnan_(const doublereal* x) { return __builtin_isnan(*x); }

#endif
