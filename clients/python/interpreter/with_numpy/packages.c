// SPDX-License-Identifier: Apache-2.0
// Adds numpy and the other packages to the interpreter. The module `_snapshot_packages` has the
// Python half.
#include "../packages.h"

#include <numpy/random/bitgen.h>
#include <wasi/api.h>

#include "float_flags.h"

#define EXTENSION(name, function) PyObject* function(void);
#include "extensions.inc"
#undef EXTENSION

static struct _inittab EXTENSIONS[] = {
#define EXTENSION(name, function) {name, function},
#include "extensions.inc"
    {0, 0}};

static bitgen_t* generator;  // the Mersenne Twister behind the functions of numpy.random

void register_packages(void) { require(PyImport_ExtendInittab(EXTENSIONS) == 0); }

void prepare_packages(void) {
  PyObject* module = PyImport_ImportModule("_snapshot_packages");
  PyObject* capsule = module ? PyObject_CallMethod(module, "preload", NULL) : NULL;
  require(capsule && (generator = PyCapsule_GetPointer(capsule, "BitGenerator")));
  require(watch_ufuncs() == 0);
}

void resume_packages(void) {
  require(__wasi_random_get(generator->state, 624 * sizeof(uint32_t)) == 0);  // its whole key
}
