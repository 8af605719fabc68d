// SPDX-License-Identifier: Apache-2.0
// Preloaded into a program under QEMU, this starts its child processes under QEMU too. Otherwise
// the compiler's process would run on the real processor, and generate code for it.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <spawn.h>
#include <string.h>

// The compiler's command line defines QEMU, CPU and PROGRAM.
int posix_spawn(pid_t* child, const char* path, const posix_spawn_file_actions_t* actions,
                const posix_spawnattr_t* attributes, char* const argv[], char* const envp[]) {
  char* program = strcmp(path, "/proc/self/exe") == 0 ? PROGRAM : (char*)path;
  char* words[64] = {QEMU, "-cpu", CPU, "-0", argv[0], program};
  for (int from = 1, to = 6; argv[from]; ++from, ++to) {
    if (to == 63) return E2BIG;
    words[to] = argv[from];
  }
  __typeof__(posix_spawn)* spawn = dlsym(RTLD_NEXT, "posix_spawn");
  return spawn(child, QEMU, actions, attributes, words, envp);
}
