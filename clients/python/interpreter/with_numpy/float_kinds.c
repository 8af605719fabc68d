// SPDX-License-Identifier: Apache-2.0
#include "float_kinds.h"

#include <Python.h>
#include <float.h>
#include <numpy/halffloat.h>
#include <numpy/ndarraytypes.h>
#include <wasm_simd128.h>

static const long SIZES[NPY_NTYPES_LEGACY] = {
    [NPY_HALF] = 2,   [NPY_FLOAT] = 4,    [NPY_DOUBLE] = 8,      [NPY_LONGDOUBLE] = 16,
    [NPY_CFLOAT] = 8, [NPY_CDOUBLE] = 16, [NPY_CLONGDOUBLE] = 32};

bool is_float(int type) { return SIZES[type] != 0; }

#define KINDS(x, least_normal)                                           \
  (isnan(x) * NOT_A_NUMBER | !!isinf(x) * INFINITE | ((x) == 0) * ZERO | \
   ((x) < (least_normal) && (x) > -(least_normal)) * TINY)

static Kinds kinds_of_parts(int type, const char* element) {
  const Kinds real = kinds_of(type, element), imaginary = kinds_of(type, element + SIZES[type]);
  return ((real | imaginary) & NOT_FINITE) | (real & imaginary);
}

Kinds kinds_of(int type, const void* element) {
  switch (type) {
    case NPY_HALF:
      return KINDS(npy_half_to_float(*(const npy_half*)element), 0x1p-14F);
    case NPY_FLOAT:
      return KINDS(*(const float*)element, FLT_MIN);
    case NPY_DOUBLE:
      return KINDS(*(const double*)element, DBL_MIN);
    case NPY_LONGDOUBLE:
      return KINDS(*(const long double*)element, LDBL_MIN);
    case NPY_CFLOAT:
      return kinds_of_parts(NPY_FLOAT, element);
    case NPY_CDOUBLE:
      return kinds_of_parts(NPY_DOUBLE, element);
    case NPY_CLONGDOUBLE:
      return kinds_of_parts(NPY_LONGDOUBLE, element);
    default:
      return 0;
  }
}

Kinds kinds_at(struct Elements elements, long index) {
  return kinds_of(elements.type, elements.start + index * elements.step);
}

Kinds kinds_among(struct Elements elements) {
  Kinds kinds = 0;
  for (long i = 0; i < elements.count; ++i) kinds |= kinds_at(elements, i);
  return kinds;
}

/// Returns whether no float in `size` bytes, a multiple of 64, has all its exponent bits set.
static bool vectors_are_finite(const char* start, long size, bool are_doubles) {
  const v128_t exponent =
      are_doubles ? wasm_u64x2_splat(0x7ffULL << 52) : wasm_u32x4_splat(0xffU << 23);
  v128_t most = wasm_u64x2_splat(0);
  for (const char* at = start; at < start + size; at += 64) {
#pragma unroll
    for (int i = 0; i < 64; i += 16) {
      most = wasm_u16x8_max(most, wasm_v128_and(wasm_v128_load(at + i), exponent));
    }
  }
  return !wasm_v128_any_true(wasm_v128_and(wasm_i16x8_eq(most, exponent), exponent));
}

bool all_finite(struct Elements elements) {
  const bool are_doubles = elements.type == NPY_DOUBLE || elements.type == NPY_CDOUBLE;
  const bool are_floats = elements.type == NPY_FLOAT || elements.type == NPY_CFLOAT;
  if ((are_doubles || are_floats) && elements.step == SIZES[elements.type]) {
    const long done = elements.count / 16 * 16;
    if (!vectors_are_finite(elements.start, done * elements.step, are_doubles)) return false;
    elements.start += done * elements.step;
    elements.count -= done;
  }
  return !(kinds_among(elements) & NOT_FINITE);
}

static const char* lowest(struct Elements e) { return e.start + Py_MIN(0, e.step * (e.count - 1)); }

static const char* end(struct Elements e) {
  return e.start + Py_MAX(0, e.step * (e.count - 1)) + SIZES[e.type];
}

bool overlap(struct Elements a, struct Elements b) {
  return lowest(a) < end(b) && lowest(b) < end(a);
}

struct Elements copy_elements(struct Elements elements, char* buffer) {
  const long size = SIZES[elements.type];
  if (elements.step == size) {
    memcpy(buffer, elements.start, size * elements.count);
  } else {
    for (long i = 0; i < elements.count; ++i) {
      memcpy(buffer + i * size, elements.start + i * elements.step, size);
    }
  }
  return (struct Elements){elements.type, buffer, size, elements.count};
}
