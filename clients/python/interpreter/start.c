// SPDX-License-Identifier: Apache-2.0
#include "start.h"

static const unsigned char CODE[] = {
#embed "frozen.bin"
};

static const struct _frozen MODULES[] = {
#include "frozen.inc"
    {0, 0, 0, 0, 0}};

void exit_unless_ok(PyStatus status) {
  if (PyStatus_Exception(status)) Py_ExitStatusException(status);
}

void configure_python(PyConfig* config, int argc, char** argv) {
  PyConfig_InitPythonConfig(config);
  config->pathconfig_warnings = 0;  // There are no paths.
  config->module_search_paths_set = 1;
  config->site_import = 0;
  config->write_bytecode = 0;
  config->use_hash_seed = 1;  // Sets have the same order in all runs.
  config->hash_seed = 0;
  exit_unless_ok(PyConfig_SetBytesArgv(config, argc, argv));
}

void start_python(int argc, char** argv) {
  PyImport_FrozenModules = MODULES;
  PyPreConfig encoding;
  PyPreConfig_InitPythonConfig(&encoding);
  encoding.utf8_mode = 1;
  exit_unless_ok(Py_PreInitializeFromBytesArgs(&encoding, argc, argv));
  PyConfig config;
  configure_python(&config, argc, argv);
  exit_unless_ok(Py_InitializeFromConfig(&config));
  PyConfig_Clear(&config);
  Py_SetRecursionLimit(1000);  // The default for WASI is 600, and 1,000 on other platforms.
}
