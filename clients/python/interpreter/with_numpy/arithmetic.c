// SPDX-License-Identifier: Apache-2.0
#include "arithmetic.h"

#include <Python.h>
#include <numpy/ndarraytypes.h>
#include <wasm_simd128.h>

typedef float Floats __attribute__((vector_size(16), aligned(4)));
typedef double Doubles __attribute__((vector_size(16), aligned(8)));

enum { VECTORS = 8, GROUP_BYTES = VECTORS * 16 };

// Defines a function that computes groups of vectors, and returns how many it has stored. If a
// result is not finite, then neither is the sum of its group.
#define KERNEL(name, Vector, operator)                                                            \
  static long name(struct Elements a, struct Elements b, char* out, long groups) {                \
    for (long done = 0; done < groups; ++done) {                                                  \
      const Vector *x = (const Vector*)a.start, *y = (const Vector*)b.start;                      \
      Vector results[VECTORS], sum = {0};                                                         \
      _Pragma("unroll") for (int i = 0; i < VECTORS; ++i) sum += results[i] = x[i] operator y[i]; \
      if (!wasm_i8x16_all_true((v128_t)(sum - sum == 0))) return done;                            \
      _Pragma("unroll") for (int i = 0; i < VECTORS; ++i)((Vector*)out)[i] = results[i];          \
      a.start += a.step;                                                                          \
      b.start += b.step;                                                                          \
      out += GROUP_BYTES;                                                                         \
    }                                                                                             \
    return groups;                                                                                \
  }

KERNEL(add_floats, Floats, +)
KERNEL(add_doubles, Doubles, +)
KERNEL(subtract_floats, Floats, -)
KERNEL(subtract_doubles, Doubles, -)
KERNEL(multiply_floats, Floats, *)
KERNEL(multiply_doubles, Doubles, *)
KERNEL(divide_floats, Floats, /)
KERNEL(divide_doubles, Doubles, /)

static __typeof__(add_floats)* const KERNELS[][2] = {['+'] = {add_floats, add_doubles},
                                                     ['-'] = {subtract_floats, subtract_doubles},
                                                     ['*'] = {multiply_floats, multiply_doubles},
                                                     ['/'] = {divide_floats, divide_doubles}};

/// Returns whether an input can be read a group ahead of the output.
static bool is_suitable(struct Elements input, struct Elements out) {
  if (input.step == out.step && input.start == out.start) return true;
  return (input.step == out.step || input.step == 0) && !overlap(input, out);
}

/// Returns an input as a sequence of groups. A repeated element is copied into `buffer`.
static struct Elements in_groups(struct Elements input, long per_group, char* buffer) {
  if (input.step != 0) return (struct Elements){input.type, input.start, GROUP_BYTES, 0};
  input.count = per_group;
  return (struct Elements){input.type, copy_elements(input, buffer).start, 0, 0};
}

long finite_prefix(char symbol, struct Elements a, struct Elements b, struct Elements out) {
  const bool are_doubles = out.type == NPY_DOUBLE;
  const long size = are_doubles ? sizeof(double) : sizeof(float), per_group = GROUP_BYTES / size;
  if ((!are_doubles && out.type != NPY_FLOAT) || out.step != size || out.count < per_group ||
      !is_suitable(a, out) || !is_suitable(b, out)) {
    return 0;
  }
  _Alignas(16) char buffers[2][GROUP_BYTES];
  return per_group * KERNELS[(int)symbol][are_doubles](in_groups(a, per_group, buffers[0]),
                                                       in_groups(b, per_group, buffers[1]),
                                                       (char*)out.start, out.count / per_group);
}
