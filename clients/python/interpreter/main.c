// SPDX-License-Identifier: Apache-2.0
// The plain interpreter: CPython and its standard library.
#include "start.h"

int main(int argc, char** argv) {
  start_python(argc, argv);
  return Py_RunMain();
}
