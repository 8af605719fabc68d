// SPDX-License-Identifier: Apache-2.0
// Runs training.py in an instrumented CPython, and gives it the counters that clang 22 has added.
// Debian lacks clang's own library for this on WASI. This stands in for main.c, so that a change
// there leaves the profile as it is.
#include "startup.h"

/// A function's profile record, as in LLVM's InstrProfData.inc.
typedef struct {
  uint64_t name_hash, structure_hash;
  intptr_t counters;  // relative to this record
  intptr_t unused[3];
  uint32_t counter_count;
  uint32_t unused_counts[3];
} Function;

// The linker defines these.
extern const Function __start___llvm_prf_data[], __stop___llvm_prf_data[];
extern const uint64_t __start___llvm_prf_cnts[], __stop___llvm_prf_cnts[];
extern const char __start___llvm_prf_names[], __stop___llvm_prf_names[];

int __llvm_profile_runtime;  // Instrumented code refers to it, to bring in that library.

void __wasm_call_ctors(void);

void _start(void) {}
int __wrap_Py_FinalizeEx(void) { return 0; }

void require(int success) {
  if (success) return;
  PyErr_Print();
  exit(1);
}

/// Returns the sum of all counters.
static PyObject* work_done(PyObject* self, PyObject* no_arguments) {
  uint64_t sum = 0;
  for (const uint64_t* one = __start___llvm_prf_cnts; one < __stop___llvm_prf_cnts; ++one) {
    sum += *one;
  }
  return PyLong_FromUnsignedLongLong(sum);
}

/// Returns a list with the two hashes and the counters of each function.
static PyObject* functions(void) {
  PyObject* list = PyList_New(0);
  for (const Function* one = __start___llvm_prf_data; one < __stop___llvm_prf_data; ++one) {
    PyObject* entry =
        Py_BuildValue("KKy#", one->name_hash, one->structure_hash, (uintptr_t)one + one->counters,
                      one->counter_count * sizeof(uint64_t));
    require(list && entry && PyList_Append(list, entry) == 0);
  }
  return list;
}

__attribute__((export_name("prepare"))) void prepare(void) {
  static PyMethodDef method = {"work_done", work_done, METH_NOARGS};
  __wasm_call_ctors();
  PyImport_FrozenModules = frozen_modules();
  PyConfig config;
  PyConfig_InitPythonConfig(&config);
  config.pathconfig_warnings = config.site_import = 0;
  config.module_search_paths_set = 1;
  name_library(&config);
  const PyStatus status = Py_InitializeFromConfig(&config);
  if (PyStatus_Exception(status)) Py_ExitStatusException(status);
  PyObject* module = PyImport_ImportModule("_training");
  require(module && PyObject_CallMethod(module, "train", "N", PyCFunction_New(&method, NULL)));
  require(PyObject_CallMethod(module, "print_profile", "Ny#", functions(), __start___llvm_prf_names,
                              __stop___llvm_prf_names - __start___llvm_prf_names) != NULL);
}
