// SPDX-License-Identifier: Apache-2.0
// Decides whether a call through a pointer of another type is harmless on x86-64.
// ../vcp_build/linking/pointers.py adds the calls of this function, and defines the masks.
#include <stdbool.h>
#include <stdint.h>
#include <unistd.h>

#include "trap.h"

#define INTEGER_RESULT (UINT64_C(1) << 56)
#define RESULTS (UINT64_C(15) << 56)
#define WRONG_CALL "the program called a function through a pointer of another type, "

// A call sets these if it passes something in memory that x86-64 may pass in registers.
const void* __vcp_indirect_target;
uint32_t __vcp_indirect_arguments;

/// This is no reason to trap, since a wrapper often passes such a result on to nobody.
static void warn_about_missing_result(void) {
  static const char text[] =
      "vcp-build: warning: " WRONG_CALL "and got 0 from a function that returns nothing\n";
  static bool warned;
  if (!warned) write(STDERR_FILENO, text, sizeof text - 1);
  warned = true;
}

/// Compares the registers that the caller passes and expects with those that the callee reads and
/// returns.
void __vcp_check_call(const void* target, uint64_t caller, uint64_t callee,
                      uint64_t indirect_parameters) {
  const uint64_t indirect_arguments =
      target == __vcp_indirect_target ? __vcp_indirect_arguments : 0;
  __vcp_indirect_target = NULL;
  if (callee & ~caller & ~RESULTS)
    TRAP(WRONG_CALL, "and it reads an argument that is missing or of another kind");
  if (callee & (indirect_arguments ^ indirect_parameters))
    TRAP(WRONG_CALL, "which differs in a structure, a long double or variadic arguments");
  const uint64_t missing_result = caller & ~callee & RESULTS;
  if (missing_result == INTEGER_RESULT && !(callee & RESULTS))
    warn_about_missing_result();
  else if (missing_result)
    TRAP(WRONG_CALL, "and it does not return that kind of result");
}
