// SPDX-License-Identifier: Apache-2.0
// dlopen and its relatives. No library can be loaded, so a program may go on only if Linux would
// not have found the file either.
#include <dlfcn.h>
#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "dynlink.h"
#include "trap.h"

bool __vcp_find_library(const char* path);
void __vcp_note_symbol(const char* name);
/// The folders of -rpath, if there are any. ../vcp_build/linking/loader.py defines it.
extern weak const char __vcp_run_paths[];

static const char system_folders[] =
    "/usr/local/lib:/usr/local/lib/x86_64-linux-gnu:/usr/lib/x86_64-linux-gnu:/usr/lib64:/usr/lib";
static char program;  ///< Its address is the only handle.

static void try_path(const char* path) {
  if (__vcp_find_library(path))
    TRAP("the program called dlopen for ", path, ", which cannot work in the sandbox");
}

/// Tries each folder of a list with colons, in which an empty one is the working folder.
static void search(const char* folders, const char* name) {
  if (!folders || !*folders) return;
  for (const char* end = NULL; !end || *end; folders = end + 1) {
    end = strchrnul(folders, ':');
    char path[end - folders + strlen(name) + 2];
    strcpy(stpcpy(mempcpy(path, folders, end - folders), end > folders ? "/" : ""), name);
    try_path(path);
  }
}

void* dlopen(const char* name, int flags) {
  if (!name || !*name) return &program;
  if (flags & RTLD_NOLOAD) return NULL;
  if (strchr(name, '/')) {
    try_path(name);
  } else {
    search(getenv("LD_LIBRARY_PATH"), name);
    search(__vcp_run_paths, name);
    search(system_folders, name);
  }
  __dl_seterr("%s: cannot open shared object file: No such file or directory", name);
  return NULL;
}

/// A module has no table of symbols. Programs mostly ask for optional ones, so this does not trap.
void* dlsym(void* restrict handle, const char* restrict name) {
  __vcp_note_symbol(name);
  __dl_seterr("%s: undefined symbol: %s", program_invocation_name, name);
  return NULL;
}

int dlclose(void* handle) { return handle == &program ? 0 : -__dl_invalid_handle(handle); }
