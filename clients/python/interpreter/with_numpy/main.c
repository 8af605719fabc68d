// SPDX-License-Identifier: Apache-2.0
// The interpreter with numpy. The build calls `prepare` and takes a snapshot of the memory, so a
// task finds Python initialised and numpy imported. The module `_snapshot` has the Python half.
#include <numpy/random/bitgen.h>
#include <wasi/api.h>
#include <wasi/libc-environ.h>

#include "../start.h"
#include "float_flags.h"

void __wasm_call_ctors(void);
void __wasilibc_populate_preopens(void);
int __main_void(void);
PyStatus _PyConfig_Copy(PyConfig* to, const PyConfig* from);
int _PySys_UpdateConfig(PyThreadState* thread);

#define EXTENSION(name, function) PyObject* function(void);
#include "extensions.inc"
#undef EXTENSION

static struct _inittab EXTENSIONS[] = {
#define EXTENSION(name, function) {name, function},
#include "extensions.inc"
    {0, 0}};

static PyObject* snapshot;
static bitgen_t* generator;  // the Mersenne Twister behind the functions of numpy.random

static void require(int success) {
  if (success) return;
  PyErr_Print();
  exit(1);
}

/// Allocates the gaps in the heap. A task that used them would copy a page for each small object.
static void fill_heap(void) {
  const char* end = sbrk(0);
  for (size_t size = 1 << 16; size >= 8; size /= 2) {
    char* volatile block;
    while ((block = malloc(size)) < end) require(block != NULL);
    free(block);
  }
}

__attribute__((export_name("prepare"))) void prepare(void) {
  __wasm_call_ctors();
  require(PyImport_ExtendInittab(EXTENSIONS) == 0);
  start_python(1, (char*[]){"task", NULL});
  snapshot = PyImport_ImportModule("_snapshot");
  require(snapshot != NULL);
  PyObject* capsule = PyObject_CallMethod(snapshot, "prepare", NULL);
  require(capsule && (generator = PyCapsule_GetPointer(capsule, "BitGenerator")));
  require(watch_ufuncs() == 0);
  fill_heap();
}

/// Returns the environment as a list of byte strings.
static PyObject* environment(void) {
  PyObject* list = PyList_New(0);
  for (char** entry = __wasilibc_get_environ(); *entry; ++entry) {
    PyObject* text = PyBytes_FromString(*entry);
    require(list && text && PyList_Append(list, text) == 0);
  }
  return list;
}

int main(int argc, char** argv) {
  PyConfig config;
  configure_python(&config, argc, argv);
  exit_unless_ok(PyConfig_Read(&config));
  // _PyInterpreterState_SetConfig does the same, but first spends long on searching for paths.
  exit_unless_ok(PyConfig_SetBytesString(&config, &config.program_name, argv[0]));
  exit_unless_ok(_PyConfig_Copy((PyConfig*)_Py_GetConfig(), &config));
  require(_PySys_UpdateConfig(PyThreadState_Get()) == 0);
  require(PyObject_CallMethod(snapshot, "resume", "Niuu", environment(), config.buffered_stdio,
                              config.stdio_encoding, config.stdio_errors) != NULL);
  require(__wasi_random_get(generator->state, 624 * sizeof(uint32_t)) == 0);  // its whole key
  return Py_RunMain();
}

__attribute__((export_name("_start"))) void _start(void) {
  __wasilibc_initialize_environ();
  __wasilibc_populate_preopens();
  exit(__main_void());
}

/// Replaces Py_FinalizeEx, which would take longer to free the snapshot than most tasks run.
int __wrap_Py_FinalizeEx(void) {
  if (PyObject_CallMethod(snapshot, "finish", NULL)) return 0;
  PyErr_WriteUnraisable(NULL);
  return -1;
}
