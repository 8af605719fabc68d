// SPDX-License-Identifier: Apache-2.0
// What an interpreter with more than the standard library adds to main.c.
#ifndef VCP_PACKAGES_H
#define VCP_PACKAGES_H

#include <Python.h>

/// Adds the packages' extension modules to the built-in ones, before Python starts.
void register_packages(void);

/// Imports the packages for the snapshot.
void prepare_packages(void);

/// Gives the packages whatever must differ from task to task.
void resume_packages(void);

/// Prints Python's pending exception and exits, unless the condition holds.
void require(int success);

#endif
