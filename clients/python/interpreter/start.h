// SPDX-License-Identifier: Apache-2.0
// Starts CPython without any files: its standard library is a part of the program.
#ifndef VCP_START_H
#define VCP_START_H

#include <Python.h>

/// Fills in a configuration with this command line. Exits if that fails.
void configure_python(PyConfig* config, int argc, char** argv);

/// Initialises the interpreter for this command line. Exits if that fails.
void start_python(int argc, char** argv);

/// Exits as CPython does if the status is an error or a request to exit.
void exit_unless_ok(PyStatus status);

#endif
