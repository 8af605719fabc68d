// SPDX-License-Identifier: Apache-2.0
// CPython as a program that needs no files: its standard library is a part of it.
#include <Python.h>

static const unsigned char CODE[] = {
#embed "modules.bin"
};

static const struct _frozen MODULES[] = {
#include "modules.inc"
    {0, 0, 0, 0, 0}};

static PyStatus configure(PyConfig* config, int argc, char** argv) {
  config->pathconfig_warnings = 0;  // there are no paths
  config->module_search_paths_set = 1;
  config->site_import = 0;
  config->write_bytecode = 0;
  config->use_hash_seed = 1;  // sets have one order in all runs
  config->hash_seed = 0;
  return PyConfig_SetBytesArgv(config, argc, argv);
}

int main(int argc, char** argv) {
  PyImport_FrozenModules = MODULES;
  PyPreConfig encoding;
  PyPreConfig_InitPythonConfig(&encoding);
  encoding.utf8_mode = 1;
  PyStatus status = Py_PreInitializeFromBytesArgs(&encoding, argc, argv);
  if (!PyStatus_Exception(status)) {
    PyConfig config;
    PyConfig_InitPythonConfig(&config);
    status = configure(&config, argc, argv);
    if (!PyStatus_Exception(status)) status = Py_InitializeFromConfig(&config);
    PyConfig_Clear(&config);
  }
  if (PyStatus_Exception(status)) Py_ExitStatusException(status);
  Py_SetRecursionLimit(1000);  // as on other platforms; the default for WASI is 600
  return Py_RunMain();
}
