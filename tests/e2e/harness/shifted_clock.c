// SPDX-License-Identifier: Apache-2.0
// With LD_PRELOAD, shifts a program's wall clock by the seconds that the symbolic link
// $SHIFTED_CLOCK has as its target. A test can replace the link while the program runs.
#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec* now) {
  const int result = (int)syscall(SYS_clock_gettime, clock, now);
  const char* link = clock == CLOCK_REALTIME ? getenv("SHIFTED_CLOCK") : NULL;
  char seconds[32] = {0};
  if (link != NULL && readlink(link, seconds, sizeof seconds - 1) > 0) now->tv_sec += atol(seconds);
  return result;
}

time_t time(time_t* out) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  if (out != NULL) *out = now.tv_sec;
  return now.tv_sec;
}
