// SPDX-License-Identifier: Apache-2.0
// vcp-build preloads this into the tools of a build. When one of them starts a WebAssembly module,
// which Linux refuses, the module runs in the sandbox. So configure need not guess, and a makefile
// can run a generator that it has just built.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ORIGINAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

static bool is_module(const char* path) {
  if (!strchr(path, '/') || access(path, X_OK) != 0) return false;
  char magic[4];
  const int file = open(path, O_RDONLY | O_NONBLOCK);
  const bool matches = read(file, magic, 4) == 4 && memcmp(magic, "\0asm", 4) == 0;
  close(file);
  return matches;
}

static size_t count(char* const* words) {
  size_t size = 0;
  while (words[size]) ++size;
  return size;
}

/// Puts the runner in front of a module. This is a macro, since only the stack is safe after vfork.
#define REDIRECT(path, words)                                                  \
  char* longer[count(words) + 2];                                              \
  if (*words && (longer[0] = getenv("VCP_BUILD_RUNNER")) && is_module(path)) { \
    memcpy(longer + 1, words, sizeof longer - sizeof *longer);                 \
    longer[1] = (char*)path;                                                   \
    path = longer[0];                                                          \
    words = longer;                                                            \
  }

int execve(const char* path, char* const* words, char* const* variables) {
  REDIRECT(path, words);
  return ORIGINAL(execve)(path, words, variables);
}

int execv(const char* path, char* const* words) { return execve(path, words, environ); }

int execvp(const char* path, char* const* words) {
  REDIRECT(path, words);
  return ORIGINAL(execvp)(path, words);
}

int posix_spawn(pid_t* process, const char* path, const posix_spawn_file_actions_t* actions,
                const posix_spawnattr_t* attributes, char* const* words, char* const* variables) {
  REDIRECT(path, words);
  return ORIGINAL(posix_spawn)(process, path, actions, attributes, words, variables);
}
