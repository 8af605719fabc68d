// SPDX-License-Identifier: Apache-2.0
// Functions that musl lacks. If configure did not find them, it would choose other code than on
// Linux.
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

int isnan(double x) { return __builtin_isnan(x); }
int isinf(double x) { return __builtin_isinf_sign(x); }

void arc4random_buf(void* buffer, size_t size) { getrandom(buffer, size, 0); }

unsigned arc4random(void) {
  unsigned value;
  arc4random_buf(&value, sizeof value);
  return value;
}

unsigned arc4random_uniform(unsigned bound) {
  if (bound == 0) return 0;
  unsigned value = arc4random();
  while (value < -bound % bound) value = arc4random();
  return value % bound;
}

void error(int status, int number, const char* format, ...) {
  va_list arguments;
  va_start(arguments, format);
  fflush(stdout);
  fprintf(stderr, "%s: ", program_invocation_name);
  vfprintf(stderr, format, arguments);
  fprintf(stderr, number != 0 ? ": %s\n" : "\n", strerror(number));
  va_end(arguments);
  if (status != 0) exit(status);
}
