// SPDX-License-Identifier: Apache-2.0
// Starts CPython without any files: its library is a part of the program. The build calls `prepare`
// and takes a snapshot of the memory, so a task finds Python initialised. The module `_snapshot`
// has the Python half.
#include <wasi/api.h>
#include <wasi/libc-environ.h>
#include <wasi/libc.h>

#include "packages.h"

void __wasm_call_ctors(void);
int __main_void(void);
PyStatus _PyConfig_Copy(PyConfig* to, const PyConfig* from);
int _PySys_UpdateConfig(PyThreadState* thread);

#define IS_3_13 (PY_MINOR_VERSION == 13)

#if IS_3_13
#include "python313/startup.h"
#else
static const unsigned char CODE[] = {
#embed "frozen.bin"
};

static const struct _frozen MODULES[] = {
#include "frozen.inc"
    {0, 0, 0, 0, 0}};

static const struct _frozen* frozen_modules(void) { return MODULES; }
#endif

static PyObject* snapshot;

// The plain interpreter has no packages.
__attribute__((weak)) void register_packages(void) {}
__attribute__((weak)) void prepare_packages(void) {}
__attribute__((weak)) void resume_packages(void) {}

void require(int success) {
  if (success) return;
  PyErr_Print();
  exit(1);
}

static void exit_unless_ok(PyStatus status) {
  if (PyStatus_Exception(status)) Py_ExitStatusException(status);
}

static void configure_python(PyConfig* config, int argc, char** argv) {
  PyConfig_InitPythonConfig(config);
  config->pathconfig_warnings = 0;  // There are no paths.
  config->module_search_paths_set = 1;
  config->site_import = 0;
  config->write_bytecode = 0;
  config->use_hash_seed = 1;  // Sets have the same order in all runs.
  config->hash_seed = 0;
  exit_unless_ok(PyConfig_SetBytesArgv(config, argc, argv));
}

static void start_python(void) {
  char* argv[] = {"task", NULL};
  PyImport_FrozenModules = frozen_modules();
  PyPreConfig encoding;
  PyPreConfig_InitPythonConfig(&encoding);
  encoding.utf8_mode = 1;
  exit_unless_ok(Py_PreInitializeFromBytesArgs(&encoding, 1, argv));
  PyConfig config;
  configure_python(&config, 1, argv);
#if IS_3_13
  exit_unless_ok(name_library(&config));
#endif
  exit_unless_ok(Py_InitializeFromConfig(&config));
  PyConfig_Clear(&config);
  Py_SetRecursionLimit(1000);  // The default for WASI is 600, and 1,000 on other platforms.
#if IS_3_13
  adapt_python();
#endif
}

/// Allocates the gaps in the heap. A task that used them would copy a page for each small object.
static void fill_heap(void) {
  const char* end = sbrk(0);
  for (size_t size = 1 << 16; size >= 8; size /= 2) {
    char* volatile block;
    while ((block = malloc(size)) < end) require(block != NULL);
    free(block);
  }
#if IS_3_13
  fill_pools(end);
#endif
}

__attribute__((export_name("prepare"))) void prepare(void) {
  __wasm_call_ctors();
  register_packages();
  start_python();
  snapshot = PyImport_ImportModule("_snapshot");
  require(snapshot && PyObject_CallMethod(snapshot, "preload", NULL));
  prepare_packages();
  require(PyObject_CallMethod(snapshot, "seal", NULL) != NULL);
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
  require(PyObject_CallMethod(snapshot, "resume", "Niuui", environment(), config.buffered_stdio,
                              config.stdio_encoding, config.stdio_errors,
                              config.tracemalloc) != NULL);
  resume_packages();
  return Py_RunMain();
}

/// Tells the C library about the task's directories. It looked for them before the snapshot.
static void register_directories(void) {
  __wasi_prestat_t directory;
  for (__wasi_fd_t file = 3; __wasi_fd_prestat_get(file, &directory) == 0; ++file) {
    const size_t size = directory.u.dir.pr_name_len;
    char* name = calloc(size + 1, 1);
    require(name && __wasi_fd_prestat_dir_name(file, (uint8_t*)name, size) == 0 &&
            __wasilibc_register_preopened_fd(file, name) == 0);
    free(name);
  }
}

__attribute__((export_name("_start"))) void _start(void) {
  __wasilibc_initialize_environ();
  register_directories();
  exit(__main_void());
}

/// Replaces Py_FinalizeEx, which would take longer to free the snapshot than most tasks run.
int __wrap_Py_FinalizeEx(void) {
#if IS_3_13
  PySys_SetObject("last_exc", NULL);  // Its traceback keeps the task's objects alive.
#endif
  if (PyObject_CallMethod(snapshot, "finish", NULL)) return 0;
  PyErr_WriteUnraisable(NULL);
  return -1;
}
