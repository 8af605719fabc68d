// SPDX-License-Identifier: Apache-2.0
// Reports everything that a task was given, so that a setting that gets lost changes the result.
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

static volatile unsigned state = 1;

static void report(const char* name, FILE* file) {
  if (!file) return;
  static unsigned part[4096];
  size_t size = 0;
  for (size_t count; (count = fread(part, 1, sizeof part, file)) > 0; size += count) {
    for (size_t i = 0; i < count / sizeof *part; ++i) state = state * 31 + part[i];
  }
  printf("%s: %zu bytes, %u\n", name, size, state);
}

static int write_state(const char* path) {
  FILE* file = fopen(path, "w");
  return file && fprintf(file, "state %u\n", state) > 0 && fclose(file) == 0;
}

int main(int argc, char** argv) {
  // This fails in the first segment, because the retry of a later one keeps the files of its run.
  const char* borrowed = getenv("BORROWED");
  if (borrowed && access(borrowed, F_OK) != 0) return 1;
  // In a run of segments, the second one does the work.
  if (access("/state/begun", F_OK) != 0 && write_state("/state/begun")) return 75;
  fputs("begun\n", stderr);
  for (int i = 1; i < argc; ++i) puts(argv[i]);
  if (getenv("TEXT")) puts(getenv("TEXT"));
  write_state("/tmp/scratch");
  write_state("/out/early");
  fflush(stdout);

  // Checkpoints and a low gas limit fall into this loop.
  for (unsigned i = 0; i < 200000; ++i) state = state * 1664525 + i;

  if (borrowed) report("borrowed", fopen(borrowed, "r"));
  report("input", stdin);
  report("data", fopen("data", "r"));
  report("scratch", fopen("/tmp/scratch", "r"));
  report("null", fopen("/dev/null", "r"));
  if (getenv("SEEDED")) {
    unsigned drawn = 0;
    struct timespec now;
    if (getentropy(&drawn, sizeof drawn) != 0 || clock_gettime(CLOCK_REALTIME, &now) != 0) return 2;
    printf("drew %u at %lld.%09ld\n", drawn, now.tv_sec, now.tv_nsec);
  }
  static char padding[300000];
  if (getenv("PADDED")) fwrite(padding, 1, sizeof padding, stdout);
  write_state("/out/late");
  fputs("done\n", stderr);
  return getenv("EXIT") ? atoi(getenv("EXIT")) : 0;
}
