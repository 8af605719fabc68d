// SPDX-License-Identifier: Apache-2.0

// Columns prints the mean of each column of all CSV files below a directory, one line a file, and
// of all lines of all files together: what a node tells of its data in federated analytics. On the
// way it uses what C programs use of files.
//   columns DIRECTORY
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { kMaxColumns = 16, kMaxPath = 256 };

struct sums {
  long lines;
  int columns;
  double of[kMaxColumns];
};

static void fail(const char* path) {
  fprintf(stderr, "%s: %s\n", path, strerror(errno));
  exit(1);
}

static void print(const char* name, const struct sums* sums) {
  printf("%s:", name);
  for (int i = 0; i < sums->columns; ++i) printf(" %g", sums->of[i] / (double)sums->lines);
  printf("\n");
}

static struct sums read_file(const char* path) {
  struct sums sums = {0};
  FILE* file = fopen(path, "r");
  if (file == NULL) fail(path);
  char line[1024];
  while (fgets(line, sizeof line, file) != NULL) {
    int column = 0;
    for (char* text = strtok(line, ","); text != NULL && column < kMaxColumns;
         text = strtok(NULL, ",")) {
      sums.of[column++] += strtod(text, NULL);
    }
    if (column > sums.columns) sums.columns = column;
    ++sums.lines;
  }
  // Once more through the descriptor: the size is where the end is.
  struct stat status;
  if (fstat(fileno(file), &status) != 0 || fseek(file, 0, SEEK_END) != 0) fail(path);
  if (ftell(file) != status.st_size) {
    fprintf(stderr, "%s: ends at %ld of %lld\n", path, ftell(file), (long long)status.st_size);
    exit(1);
  }
  fclose(file);
  return sums;
}

static void read_directory(const char* path, struct sums* total) {
  DIR* directory = opendir(path);
  if (directory == NULL) fail(path);
  for (struct dirent* entry; (entry = readdir(directory)) != NULL;) {
    if (entry->d_name[0] == '.') continue;
    char below[kMaxPath];
    snprintf(below, sizeof below, "%s/%s", path, entry->d_name);
    if (entry->d_type == DT_DIR) {
      read_directory(below, total);
      continue;
    }
    const struct sums sums = read_file(below);
    print(below, &sums);
    total->lines += sums.lines;
    if (sums.columns > total->columns) total->columns = sums.columns;
    for (int i = 0; i < sums.columns; ++i) total->of[i] += sums.of[i];
  }
  closedir(directory);
}

// What must not work, with the reason.
static void report_refusals(const char* path) {
  char file[kMaxPath];
  snprintf(file, sizeof file, "%s/new", path);
  if (fopen(file, "w") == NULL) fprintf(stderr, "create: %s\n", strerror(errno));
  if (open(path, O_RDWR) < 0) fprintf(stderr, "write: %s\n", strerror(errno));
  snprintf(file, sizeof file, "%s/../..", path);
  if (open(file, O_RDONLY) < 0) fprintf(stderr, "leave: %s\n", strerror(errno));
  if (mkdir(path, 0700) != 0) fprintf(stderr, "mkdir: %s\n", strerror(errno));
}

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  struct sums total = {0};
  read_directory(argv[1], &total);
  print("all", &total);
  report_refusals(argv[1]);
  return 0;
}
