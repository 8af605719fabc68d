// SPDX-License-Identifier: Apache-2.0
// Uses files, signals and threads.
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define SHOW(call)                                                    \
  do {                                                                \
    const long result = (call);                                       \
    printf("%s = %ld (%d)\n", #call, result, result < 0 ? errno : 0); \
  } while (0)

static void files(void) {
  struct stat status;
  struct dirent** entries;
  SHOW(open("absent", O_RDONLY));
  SHOW(open("", O_RDONLY));
  SHOW(mkdir("folder", 0777));
  SHOW(mkdir("folder", 0777));
  SHOW(chdir("folder"));
  const int file = open("first", O_RDWR | O_CREAT, 0666);
  SHOW(write(file, "abcdef", 6));
  SHOW(pwrite(dup(file), "X", 1, 2));
  SHOW(lseek(file, -2, SEEK_END));
  SHOW(ftruncate(file, 5));
  SHOW(futimens(file, (struct timespec[]){{1000}, {2000}}));
  SHOW(fstat(file, &status) ?: status.st_size + status.st_mtime);
  puts(mmap(NULL, 5, PROT_READ, MAP_PRIVATE, file, 0));
  SHOW(rename("first", "second"));
  SHOW(chmod("first", 0600));
  SHOW(write(open("second", O_WRONLY | O_APPEND), "!", 1));
  SHOW(scandir(".", &entries, NULL, alphasort));
  puts(entries[2]->d_name);
  SHOW(chdir(".."));
  SHOW(remove("folder"));
  SHOW(rename("folder", "moved"));
  SHOW(write(open("/dev/null", O_WRONLY), "gone", 4));
  FILE* temporary = tmpfile();
  fputs("t", temporary);
  rewind(temporary);
  SHOW(getc(temporary));
  FILE* both = fopen("moved/second", "r+");
  SHOW(putc(getc(both), both));
  SHOW(ftell(fopen("moved/second", "a")));
  SHOW((errno = 0, strtol("x", NULL, 10), strtod("x", NULL), errno));
  SHOW(pwrite(open("appended", O_WRONLY | O_CREAT, 0644), "start", 5, 0));
  SHOW(pwrite(open("appended", O_WRONLY | O_APPEND), "end", 3, 0));
  const clock_t before = clock();
  SHOW(usleep(500000));
  SHOW(clock() - before < CLOCKS_PER_SEC / 2);
}

static __thread long own = 5;
static long total;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static void* work(void* amount) {
  own += (long)amount;
  pthread_mutex_lock(&lock);
  total += own;
  pthread_mutex_unlock(&lock);
  pthread_exit((void*)own);
}

static void threads(void) {
  pthread_t workers[3];
  void* value;
  own = 1000;
  for (long i = 0; i < 3; ++i) SHOW(pthread_create(workers + i, NULL, work, (void*)i));
  for (int i = 2; i >= 0; --i) SHOW(pthread_join(workers[i], &value) ?: (long)value);
  SHOW(total + own);
}

static void handle(int number) { SHOW(number); }

int main(void) {
  files();
  threads();
  signal(SIGUSR1, handle);
  signal(SIGPIPE, SIG_IGN);
  SHOW(raise(SIGUSR1) + raise(SIGPIPE));
  freopen("redirected", "w", stdout);
  puts("This goes to the file.");
}
