// SPDX-License-Identifier: Apache-2.0
// The floating-point environment. WebAssembly always rounds to nearest, and
// keeps no flags.
#include <fenv.h>

#include "../linux/trap.h"

int fesetround(int mode) {
  if (mode != FE_TONEAREST) UNSUPPORTED("fesetround");
  return 0;
}

int fetestexcept(int flags) { UNSUPPORTED("fetestexcept"); }
int feenableexcept(int flags) { UNSUPPORTED("feenableexcept"); }

// Since no flag can be read, these have nothing to do.
int fegetround(void) { return FE_TONEAREST; }
int feclearexcept(int flags) { return 0; }
int feraiseexcept(int flags) { return 0; }
int fedisableexcept(int flags) { return 0; }
int fegetenv(fenv_t* environment) { return 0; }
int feholdexcept(fenv_t* environment) { return 0; }
int fesetenv(const fenv_t* environment) { return 0; }
int feupdateenv(const fenv_t* environment) { return 0; }
