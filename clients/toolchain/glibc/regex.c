// SPDX-License-Identifier: Apache-2.0
// Traps on the escapes that mean something else to musl's regcomp than to glibc's.
#include <regex.h>
#include <string.h>

#include "../linux/trap.h"

int __musl_regcomp(regex_t* compiled, const char* pattern, int flags);

int regcomp(regex_t* compiled, const char* pattern, int flags) {
  for (const char* at = pattern; (at = strchr(at, '\\')) && at[1]; at += 2) {
    if (strchr("adDefnrtx`'", at[1]) || (flags & REG_EXTENDED && strchr("123456789", at[1]))) {
      TRAP("regcomp does not support an escape in ", pattern);
    }
  }
  return __musl_regcomp(compiled, pattern, flags);
}
