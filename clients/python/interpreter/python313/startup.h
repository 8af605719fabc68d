// SPDX-License-Identifier: Apache-2.0
// The parts of main.c that only Python 3.13 has.
#ifndef VCP_STARTUP_H
#define VCP_STARTUP_H

#include "../packages.h"

const PyConfig* _Py_GetConfig(void);
int __wrap_Py_FinalizeEx(void);

static void read_input(void* buffer, size_t size) {
  for (ssize_t count; size > 0; buffer = (char*)buffer + count, size -= count) {
    if ((count = read(STDIN_FILENO, buffer, size)) > 0) continue;
    fputs("standard input must have the frozen modules, as pack.py writes them\n", stderr);
    exit(1);
  }
}

/// Reads the frozen modules from standard input, so that a change in them needs no new link. After
/// their number and total size, each has a name, a zero, a byte for "is a package", a size and
/// code.
static const struct _frozen* frozen_modules(void) {
  struct {
    uint32_t count, size;
  } header;
  read_input(&header, sizeof header);
  struct _frozen* modules = calloc(header.count + 1, sizeof *modules);
  unsigned char* next = malloc(header.size);
  read_input(next, header.size);
  for (struct _frozen* module = modules; module < modules + header.count; ++module) {
    module->name = (const char*)next;
    next += strlen(module->name) + 1;
    module->is_package = *next++;
    memcpy(&module->size, next, sizeof module->size);
    module->code = next + sizeof module->size;
    next += sizeof module->size + module->size;
  }
  return modules;
}

/// Gives frozen modules a `__file__` and packages a `__path__`, in a folder that is not a real one.
static PyStatus name_library(PyConfig* config) {
  return PyConfig_SetString(config, &config->stdlib_dir, L"<frozen>");
}

/// Adapts Python once it runs. The function that clears a methodcaller has the wrong type, so
/// calling it would trap. Like a tuple, a methodcaller is immutable and needs none.
static void adapt_python(void) {
  PyObject* module = PyImport_ImportModule("_operator");
  PyObject* type = module ? PyObject_GetAttrString(module, "methodcaller") : NULL;
  require(type && PyImport_ImportModule("_frozen_packages"));
  ((PyTypeObject*)type)->tp_clear = NULL;
}

/// Allocates the gaps in the pools of Python's own allocator, all of which begin below `end`.
static void fill_pools(const char* end) {
  for (size_t size = 8; size <= 512; size += 8) {
    char* block;
    while ((block = PyObject_Malloc(size)) < end) require(block != NULL);
    PyObject_Free(block);
  }
}

/// Gives Python its standard streams before the snapshot, when no file can be examined.
int __wrap__Py_IsValidFD(int file) { return 1; }

/// Replaces Py_Exit, which does not call Py_FinalizeEx.
void __wrap_Py_Exit(int status) { exit(__wrap_Py_FinalizeEx() < 0 ? 120 : status); }

#endif
