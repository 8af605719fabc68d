// SPDX-License-Identifier: Apache-2.0
// Uses everything of its host at random, and prints all that it sees.
#include <dirent.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

static const char* const kPaths[] = {"/out/a", "/out/b", "/tmp/a", "/tmp/b", "/given", "/dev/null"};

static unsigned below(unsigned limit) {
  uint32_t number = 0;
  getentropy(&number, sizeof number);
  return number % limit;
}

static long act(int* fd, DIR* listing) {
  static char buffer[30000];
  const char* path = kPaths[below(6)];
  switch (below(10)) {
    case 0:
    case 1:
      close(*fd);
      return *fd = open(path, O_RDWR | O_CREAT, 0600);
    case 2:
      return below(4) == 0 ? unlink(path) : rename(path, kPaths[below(4)]);
    case 3:
      return below(4) == 0 ? ftruncate(*fd, below(150000)) : lseek(*fd, below(150000), SEEK_SET);
    case 4:
      return read(*fd, buffer, 100) + buffer[7];
    case 5:
      return read(STDIN_FILENO, buffer, 3) + buffer[0];
    case 6: {
      const struct dirent* entry = readdir(listing);
      if (entry == NULL) rewinddir(listing);
      return entry == NULL ? -1 : (long)entry->d_ino;
    }
    case 7: {
      char* more = malloc(70000);
      more[69999] = buffer[1];
      return write(*fd, more + 69990, 10);
    }
    default:
      getentropy(buffer, 200);
      return write(*fd, buffer, below(sizeof buffer));
  }
}

int main(void) {
  int fds[4] = {-1, -1, -1, -1};
  DIR* listing = opendir("/tmp");
  for (int step = 0; step < 1500; ++step) {
    int* fd = &fds[below(4)];
    const long result = act(fd, listing);
    struct stat state = {0};
    struct timespec now;
    fstat(*fd, &state);
    clock_gettime(CLOCK_MONOTONIC, &now);
    printf("%ld %ld %llu %llu %lld %ld\n", result, now.tv_nsec, state.st_ino, state.st_nlink,
           state.st_size, state.st_mtim.tv_nsec);
  }
  FILE* last = fopen("/out/last", "w");
  return fprintf(last, "%u\n", below(1000000)) < 0 || fclose(last) != 0;
}
