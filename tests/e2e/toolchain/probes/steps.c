// SPDX-License-Identifier: Apache-2.0
// Takes its arguments as steps such as `copy a b`, and prints the outcome of each. It ignores a
// leading @, so `@side` is a path that the command line does not name.
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utime.h>

#define STEP(name, outcome) \
  if (!strcmp(step, name)) return outcome

static char** arguments;
static char line[4096];

static const char* next(void) {
  const char* word = *++arguments;
  return word + (*word == '@');
}

static long copy(FILE* from, FILE* to) {
  if (!from || !to) return -1;
  for (size_t size; (size = fread(line, 1, sizeof line, from));) fwrite(line, 1, size, to);
  return fflush(to);
}

static long put(FILE* file) { return file ? fputs("text\n", file), fclose(file) : -1; }

static long include(FILE* file) {
  return file && fscanf(file, "%99s", line) == 1 ? copy(fopen(line, "r"), stdout) : -1;
}

static long flood(long megabytes) {
  static char block[1000000];
  for (long i = 0; i < megabytes; ++i)
    fwrite(memset(block, i, sizeof block), 1, sizeof block, stdout);
  return megabytes;
}

static long take(const char* step) {
  struct stat first, second;
  struct dirent** names;
  glob_t found;
  STEP("input", copy(stdin, stdout));
  STEP("line", fgets(line, sizeof line, stdin) ? printf("%s", line) : 0);
  STEP("rewind", fseek(stdin, 0, SEEK_SET));
  STEP("where", printf("%s %s\n", getcwd(line, sizeof line), getenv("PWD")));
  STEP("abort", (abort(), 0));
  STEP("tell", ftell(stdout));
  STEP("output", fstat(1, &first) ?: S_ISREG(first.st_mode) ? first.st_size : 0);
  const char* a = next();
  STEP("seek", fseek(stdout, atol(a), SEEK_SET));
  STEP("seek-errors", fseek(stderr, atol(a), SEEK_END));
  STEP("patch", pwrite(1, "##", 2, atol(a)));
  STEP("cut", ftruncate(1, atol(a)));
  STEP("load", dlopen(a, RTLD_NOW) ? 1 : puts(dlerror()) < 0);
  STEP("symbol", dlsym(dlopen(NULL, RTLD_NOW), a) ? 1 : !dlerror());
  STEP("exit", (exit(atoi(a)), 0));
  STEP("warn", fprintf(stderr, "%s\n", a));
  STEP("system", system(a));
  STEP("flood", flood(atol(a)));
  STEP("variable", getenv(a) ? atol(getenv(a)) : 0);
  STEP("read", copy(fopen(a, "r"), stdout));
  STEP("include", include(fopen(a, "r")));
  STEP("write", put(fopen(a, "w")));
  STEP("append", put(fopen(a, "a")));
  STEP("update", put(fopen(a, "r+")));
  STEP("create", put(fopen(a, "wx")));
  STEP("open", open(a, O_RDWR) < 0);
  STEP("size", stat(a, &first) ?: first.st_size);
  STEP("access", access(a, R_OK));
  STEP("resolve", !realpath(a, line));
  STEP("truncate", truncate(a, 2));
  STEP("touch", utime(a, NULL));
  STEP("remove", remove(a));
  STEP("mkdir", mkdir(a, 0777));
  STEP("chdir", chdir(a));
  STEP("list", scandir(a, &names, NULL, NULL));
  STEP("glob", glob(a, 0, NULL, &found) ? 0 : found.gl_pathc);
  const char* b = next();
  STEP("copy", copy(fopen(a, "r"), fopen(b, "w")));
  STEP("rename", rename(a, b));
  STEP("link", link(a, b));
  STEP("symlink", symlink(a, b));
  STEP("openat", openat(open(a, O_RDONLY), b, O_RDONLY) < 0);
  STEP("newer", stat(a, &first) ?: stat(b, &second) ?: first.st_mtime > second.st_mtime);
  abort();
}

int main(int count, char** words) {
  if (count == 1) puts(words[0]);
  for (arguments = words; arguments[1]; fflush(stdout)) {
    const char* step = next();
    const long outcome = take(step);
    printf("%s: %ld\n", step, outcome < 0 ? -errno : outcome);
  }
}
