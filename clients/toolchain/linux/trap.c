// SPDX-License-Identifier: Apache-2.0
// Traps, and the functions whose system calls would not tell the user what the program wanted.
#include "trap.h"

#include <pthread.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "wasi.h"

void __vcp_log(const char* text) {
  const WasiBuffer buffer = {AT(text), strlen(text)};
  uint32_t done;
  wasi_fd_write(2, AT(&buffer), 1, AT(&done));
}

void __vcp_trap(const char* const* parts) {
  __vcp_log("vcp-build: ");
  while (*parts) __vcp_log(*parts++);
  __vcp_log("\n");
  __builtin_trap();
}

int system(const char* command) { UNSUPPORTED("system"); }
FILE* popen(const char* command, const char* mode) { UNSUPPORTED("popen"); }
pid_t fork(void) { UNSUPPORTED("fork"); }
int pthread_cancel(pthread_t thread) { UNSUPPORTED("pthread_cancel"); }

int posix_spawn(pid_t* process, const char* path, const posix_spawn_file_actions_t* actions,
                const posix_spawnattr_t* attributes, char* const* arguments,
                char* const* environment) {
  UNSUPPORTED("posix_spawn");
}

unsigned alarm(unsigned seconds) {
  if (seconds != 0) UNSUPPORTED("alarm");
  return 0;
}
