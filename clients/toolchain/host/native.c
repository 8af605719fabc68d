// SPDX-License-Identifier: Apache-2.0
// This is preloaded together with exec.c. It tells ../vcp_build/summary.py when a build runs the
// machine's linker or a Fortran compiler, by whichever path or wrapper it reaches them.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static bool matches(const char* pattern, const char* text) {
  return fnmatch(pattern, text, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

static void record(const char* kind, const char* path) {
  char notes[PATH_MAX], directory[PATH_MAX] = "";
  const char* folder = getenv("VCP_BUILD_NOTES");
  if (!folder || (*path != '/' && !getcwd(directory, sizeof directory))) return;
  snprintf(notes, sizeof notes, "%s/%s", folder, kind);
  const int file = open(notes, O_WRONLY | O_APPEND | O_CREAT, 0600);
  if (file < 0) return;
  dprintf(file, "%s/%s%c", directory, path + (*path == '/'), '\0');
  close(file);
}

__attribute__((constructor)) static void notice_native_tools(int count, char** words) {
  const char* tool = program_invocation_short_name;
  if (matches("?(*-gnu-)@(ld|ld.bfd|ld.gold|ld.lld|ld.mold)", tool)) {
    const char* output = "a.out";
    for (int i = 1; i + 1 < count; ++i) {
      if (strcmp(words[i], "-o") == 0) output = words[i + 1];
    }
    record("linked", output);
  } else if (matches("@(f951|flang*|ifort|ifx|nvfortran|lfortran)", tool)) {
    // f951 is gfortran's compiler proper. Its first argument is the source, whatever its suffix.
    for (int i = 1; i < count; ++i) {
      if (matches(strcmp(tool, "f951") == 0 ? "[!-]*" : "[!-]*.f?(or|[0-9][0-9])", words[i])) {
        record("fortran", words[i]);
        return;
      }
    }
  }
}
