// SPDX-License-Identifier: Apache-2.0
// The functions of standard C that Lua uses and WASI lacks. Lua reports their failure to the
// script.
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

int system(const char* command) {
  errno = ENOSYS;
  return command ? -1 : 0;  // Without a command, the caller asks whether there is a shell.
}

FILE* tmpfile(void) {
  errno = ENOSYS;
  return NULL;
}

char* tmpnam(char* name) { return NULL; }
