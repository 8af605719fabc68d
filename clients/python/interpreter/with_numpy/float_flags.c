// SPDX-License-Identifier: Apache-2.0
#include "float_flags.h"

#include <Python.h>
#include <numpy/ndarraytypes.h>
#include <numpy/ufuncobject.h>
#include <stdbool.h>

#include "arithmetic.h"
#include "float_kinds.h"

int float_flags;
static bool underflow_is_watched;

int feclearexcept(int flags) {
  float_flags &= ~flags;
  return 0;
}

int feraiseexcept(int flags) {
  float_flags |= flags;
  return 0;
}

int fetestexcept(int flags) { return float_flags & flags; }

// The C library has the following in one object with the functions above, so all must be replaced.

int fegetenv(fenv_t* environment) {
  environment->__cw = float_flags;
  return 0;
}

int fesetenv(const fenv_t* environment) {
  float_flags = environment == FE_DFL_ENV ? 0 : environment->__cw;
  return 0;
}

int fegetround(void) { return FE_TONEAREST; }

int __fesetround(int mode) { return 0; }  // fesetround has refused all other modes.

void watch_underflow(void) { underflow_is_watched = true; }

/// The operands for which an infinite result is a division by zero, and not an overflow.
enum Pole { NO_POLE, FIRST_IS_ZERO, SECOND_IS_ZERO, ALWAYS };

struct Operation {
  const char* name;
  enum Pole pole;
  bool can_underflow;
  char symbol;  // for `finite_prefix`, or 0
};

// clang-format off
static const struct Operation OPERATIONS[] = {
    {"add", NO_POLE, false, '+'}, {"subtract", NO_POLE, false, '-'},
    {"multiply", NO_POLE, true, '*'}, {"divide", SECOND_IS_ZERO, true, '/'},
    {"remainder"}, {"fmod"}, {"sqrt"}, {"hypot"}, {"expm1"}, {"nextafter"},
    {"sin"}, {"cos"}, {"tan"}, {"sinh"}, {"cosh"}, {"arcsin"}, {"arccos"}, {"arccosh"},
    {"degrees"}, {"rad2deg"},
    {"square", NO_POLE, true}, {"ldexp", NO_POLE, true},
    {"exp", NO_POLE, true}, {"exp2", NO_POLE, true},
    {"floor_divide", SECOND_IS_ZERO}, {"divmod", SECOND_IS_ZERO},
    {"reciprocal", FIRST_IS_ZERO, true}, {"power", FIRST_IS_ZERO, true},
    {"float_power", FIRST_IS_ZERO, true},
    {"log", ALWAYS}, {"log2", ALWAYS}, {"log10", ALWAYS}, {"log1p", ALWAYS}, {"arctanh", ALWAYS},
    {0}};
// clang-format on

/// Returns whether a result of these kinds may have raised a flag.
static bool is_suspect(Kinds result) {
  return result & (underflow_is_watched ? NOT_FINITE | TINY : NOT_FINITE);
}

/// Raises the flags that an operation has caused, given the kinds of its operands and results.
static void infer_flags(const struct Operation* operation, Kinds first, Kinds second,
                        Kinds result) {
  const Kinds operands = first | second;
  if (result & NOT_A_NUMBER && !(operands & NOT_A_NUMBER)) float_flags |= FE_INVALID;
  if (operands & NOT_FINITE) return;
  if (result & INFINITE) {
    const bool is_pole = operation->pole == ALWAYS ||
                         (operation->pole == FIRST_IS_ZERO && first & ZERO) ||
                         (operation->pole == SECOND_IS_ZERO && second & ZERO);
    float_flags |= is_pole ? FE_DIVBYZERO : FE_OVERFLOW;
  }
  if (underflow_is_watched && operation->can_underflow && result & TINY && !(operands & ZERO)) {
    float_flags |= FE_UNDERFLOW;
  }
}

void check_scalars(const char* name, int type, const void* a, const void* b, const void* result) {
  const Kinds kinds = kinds_of(type, result);
  if (!is_suspect(kinds)) return;
  for (const struct Operation* operation = OPERATIONS; operation->name; ++operation) {
    if (strcmp(operation->name, name) == 0) {
      infer_flags(operation, kinds_of(type, a), kinds_of(type, b), kinds);
    }
  }
}

/// One of numpy's loops, which `watched_loop` replaces.
struct Loop {
  const struct Operation* operation;
  PyUFuncGenericFunction function;
  void* data;
  const char* types;
  int inputs, outputs;
};

enum { MAX_OPERANDS = 4, BLOCK = 1024 };

static struct Elements operand(const struct Loop* loop, int i, char** arguments,
                               const npy_intp* steps, npy_intp count) {
  return (struct Elements){loop->types[i], arguments[i], steps[i], count};
}

/// Returns whether the loop overwrites an input after reading it. An accumulation does not: its
/// input is its previous result.
static bool overwrites(struct Elements output, struct Elements input) {
  return overlap(output, input) && (input.step == 0 || input.start + input.step != output.start);
}

/// Runs a block of elements that is small enough to stay in the cache, and checks its results.
static void run_block(const struct Loop* loop, char** arguments, npy_intp count,
                      const npy_intp* steps) {
  _Alignas(16) char copies[2][BLOCK * MAX_ELEMENT_BYTES];
  struct Elements inputs[2], outputs[2];
  for (int i = 0; i < loop->outputs; ++i) {
    outputs[i] = operand(loop, loop->inputs + i, arguments, steps, count);
  }
  for (int i = 0; i < loop->inputs; ++i) {
    inputs[i] = operand(loop, i, arguments, steps, count);
    if (overwrites(outputs[0], inputs[i]) || overwrites(outputs[loop->outputs - 1], inputs[i])) {
      inputs[i] = copy_elements(inputs[i], copies[i]);
    }
  }
  char* moving[MAX_OPERANDS];  // Some loops advance these pointers.
  for (int i = 0; i < loop->inputs + loop->outputs; ++i) moving[i] = arguments[i];
  loop->function(moving, &count, steps, loop->data);
  for (int i = 0; i < loop->outputs; ++i) {
    if (!underflow_is_watched && all_finite(outputs[i])) continue;
    for (npy_intp at = 0; at < count; ++at) {
      const Kinds result = kinds_at(outputs[i], at);
      if (!is_suspect(result)) continue;
      const Kinds second = loop->inputs == 2 ? kinds_at(inputs[1], at) : 0;
      infer_flags(loop->operation, kinds_at(inputs[0], at), second, result);
    }
  }
}

/// Runs a reduction in one piece, because blocks would change the order of a pairwise sum.
static void run_reduction(const struct Loop* loop, char** arguments, npy_intp count,
                          const npy_intp* steps) {
  const struct Elements total = operand(loop, 2, arguments, steps, 1);
  const struct Elements terms = operand(loop, 1, arguments, steps, count);
  const Kinds before = kinds_at(total, 0);
  loop->function(arguments, &count, steps, loop->data);
  const Kinds after = kinds_at(total, 0);
  if (is_suspect(after)) {
    infer_flags(loop->operation, before, kinds_among(terms), after);
  }
}

static void watched_loop(char** arguments, const npy_intp* size, const npy_intp* steps,
                         void* data) {
  const struct Loop* loop = data;
  if (loop->inputs == 2 && arguments[0] == arguments[2] && steps[0] == 0 && steps[2] == 0 &&
      *size > 1) {
    run_reduction(loop, arguments, *size, steps);
    return;
  }
  const char symbol = underflow_is_watched ? 0 : loop->operation->symbol;
  for (npy_intp done = 0, count; done < *size; done += count) {
    char* starts[MAX_OPERANDS];
    for (int i = 0; i < loop->inputs + loop->outputs; ++i) {
      starts[i] = arguments[i] + done * steps[i];
    }
    const npy_intp left = *size - done;
    count = !symbol ? 0
                    : finite_prefix(symbol, operand(loop, 0, starts, steps, left),
                                    operand(loop, 1, starts, steps, left),
                                    operand(loop, 2, starts, steps, left));
    if (count == 0) run_block(loop, starts, count = Py_MIN(BLOCK, left), steps);
  }
}

/// Replaces those loops of a ufunc whose first operand is a float or a complex number.
static int watch(PyUFuncObject* ufunc, const struct Operation* operation) {
  PyUFuncGenericFunction* functions = calloc(ufunc->ntypes, sizeof *functions);
  void** data = calloc(ufunc->ntypes, sizeof *data);
  struct Loop* loops = calloc(ufunc->ntypes, sizeof *loops);
  if (!functions || !data || !loops) return -1;
  for (int i = 0; i < ufunc->ntypes; ++i) {
    const char* types = ufunc->types + i * ufunc->nargs;
    loops[i] = (struct Loop){operation, ufunc->functions[i], ufunc->data[i],
                             types,     ufunc->nin,          ufunc->nout};
    const bool is_inexact = is_float(types[0]) && is_float(types[ufunc->nin]);
    functions[i] = is_inexact ? watched_loop : ufunc->functions[i];
    data[i] = is_inexact ? &loops[i] : ufunc->data[i];
  }
  ufunc->functions = functions;
  ufunc->data = data;
  return 0;
}

int watch_ufuncs(void) {
  PyObject* numpy = PyImport_ImportModule("numpy");
  for (const struct Operation* operation = OPERATIONS; operation->name; ++operation) {
    PyObject* ufunc = numpy ? PyObject_GetAttrString(numpy, operation->name) : NULL;
    if (!ufunc || watch((PyUFuncObject*)ufunc, operation) != 0) return -1;
  }
  return 0;
}
