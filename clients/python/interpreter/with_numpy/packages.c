// SPDX-License-Identifier: Apache-2.0
// Adds numpy and the other packages to the interpreter. The module PRELOADER has the Python half.
#include "../packages.h"

#include <numpy/random/bitgen.h>
#include <wasi/api.h>

#include "float_flags.h"

#if PY_MINOR_VERSION == 11
#define PRELOADER "_snapshot_packages"
#define EXTENSION(name, function) PyObject* function(void);
#define INITIALISER(function) function
#else
#define PRELOADER "_snapshot_science"
const char* _PyImport_SwapPackageContext(const char* name);

// A module that creates itself knows only the last part of its name. Python supplies the rest for a
// shared library, but not for a built-in module.
#define EXTENSION(name, function)                           \
  PyObject* function(void);                                 \
  static PyObject* INITIALISER(function)(void) {            \
    const char* outer = _PyImport_SwapPackageContext(name); \
    PyObject* module = function();                          \
    _PyImport_SwapPackageContext(outer);                    \
    return module;                                          \
  }
#define INITIALISER(function) named_##function
#endif

#include "extensions.inc"
#undef EXTENSION

static struct _inittab EXTENSIONS[] = {
#define EXTENSION(name, function) {name, INITIALISER(function)},
#include "extensions.inc"
    {0, 0}};

/// Ignores the destructor of a thread's variable in C++, since the only thread ends with the task.
int __cxa_thread_atexit(void (*destructor)(void*), void* variable, void* library) { return 0; }

static bitgen_t* generator;  // the Mersenne Twister behind the functions of numpy.random

void register_packages(void) { require(PyImport_ExtendInittab(EXTENSIONS) == 0); }

void prepare_packages(void) {
  PyObject* module = PyImport_ImportModule(PRELOADER);
  PyObject* capsule = module ? PyObject_CallMethod(module, "preload", NULL) : NULL;
  require(capsule && (generator = PyCapsule_GetPointer(capsule, "BitGenerator")));
  require(watch_ufuncs() == 0);
}

void resume_packages(void) {
  require(__wasi_random_get(generator->state, 624 * sizeof(uint32_t)) == 0);  // its whole key
}
