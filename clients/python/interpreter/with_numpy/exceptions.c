// SPDX-License-Identifier: Apache-2.0
// The C++ library here cannot throw. numpy's FFT and pandas' rolling windows throw only when they
// run out of memory.
#include <stdio.h>
#include <stdlib.h>

_Noreturn static void fail(void) {
  fputs("Python cannot continue after a C++ exception; it probably ran out of memory\n", stderr);
  abort();
}

void* __cxa_allocate_exception(size_t size) { fail(); }

void __cxa_throw(void* exception, void* type, void (*destroy)(void*)) { fail(); }
