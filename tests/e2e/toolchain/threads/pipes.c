// SPDX-License-Identifier: Apache-2.0
// Pipes within one process.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/select.h>
#include <sys/stat.h>
#include <unistd.h>

#include "scenes.h"

#define TRY(call) \
  printf("%s = %ld\n", #call, (errno = 0, result = (call), result < 0 ? -errno : result))

static int ends[2];
static long result;
static char buffer[200000];

static int events_of(int descriptor) {
  struct pollfd request = {descriptor, POLLIN | POLLOUT};
  return poll(&request, 1, 0) < 0 ? -1 : request.revents;
}

static void use_alone(void) {
  struct stat status;
  int waiting;
  signal(SIGPIPE, SIG_IGN);
  TRY(pipe2(ends, O_NONBLOCK | O_CLOEXEC));
  TRY(read(ends[0], buffer, 9));
  TRY(write(ends[0], buffer, 9));
  TRY(lseek(ends[0], 0, SEEK_SET));
  TRY(pread(ends[0], buffer, 1, 0));
  TRY(fstat(ends[1], &status) ?: S_ISFIFO(status.st_mode));
  TRY(poll(&(struct pollfd){ends[0], POLLIN}, 1, 20));
  TRY(write(ends[1], buffer, sizeof buffer));
  TRY(write(ends[1], buffer, 1));
  TRY(ioctl(ends[0], FIONREAD, &waiting) ?: waiting);
  TRY(events_of(ends[0]) * 100 + events_of(ends[1]));
  const int copy = dup(ends[1]);
  close(ends[1]);
  TRY(read(ends[0], buffer, sizeof buffer));
  TRY(events_of(ends[0]) * 100 + events_of(copy));
  close(copy);
  TRY(events_of(ends[0]));
  TRY(read(ends[0], buffer, 9));
  TRY(pipe(ends));
  close(ends[0]);
  TRY(events_of(ends[1]));
  TRY(write(ends[1], buffer, 1));
}

static void* print_lines(void* unused) {
  FILE* const stream = fdopen(ends[1], "w");
  for (int i = 0; i < 100000; ++i) fprintf(stream, "%d\n", i * 7);
  return fclose(stream), NULL;
}

static void* write_records(void* number) {
  char record[3000];
  memset(record, 'a' + (long)number, sizeof record);
  for (int i = 0; i < 100; ++i) write(ends[1], record, sizeof record);
  return NULL;
}

static void* count_whole_records(void* unused) {
  FILE* const stream = fdopen(ends[0], "r");
  long whole = 0;
  while (fread(buffer, 3000, 1, stream)) whole += buffer[0] == buffer[2999];
  return (void*)whole;
}

static void* write_late(void* unused) { return usleep(50000), (void*)write(ends[1], "x", 1); }

int main(int count, char** arguments) {
  SCENE("alone") use_alone();
  pipe(ends);
  SCENE("lines") {
    const pthread_t writer = start(print_lines, 0);
    FILE* const stream = fdopen(ends[0], "r");
    for (int number; fscanf(stream, "%d", &number) == 1;) result = (result * 31 + number) % 1000003;
    SHOW(result + join(writer));
  }
  SCENE("records") {
    const pthread_t reader = start(count_whole_records, 0);
    run_team(write_records, 4);
    close(ends[1]);
    SHOW(join(reader));
  }
  SCENE("poll") start(write_late, 0), TRY(poll(&(struct pollfd){ends[0], POLLIN}, 1, -1));
  SCENE("select") {
    fd_set readable;
    FD_ZERO(&readable);
    FD_SET(ends[0], &readable);
    TRY(select(ends[0] + 1, &readable, NULL, NULL, &(struct timeval){0, 1000}));
    SHOW(FD_ISSET(ends[0], &readable));
    start(write_late, 0);
    FD_SET(ends[0], &readable);
    TRY(select(ends[0] + 1, &readable, NULL, NULL, NULL));
  }
}
