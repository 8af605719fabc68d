// SPDX-License-Identifier: Apache-2.0
// GNU's error messages. They have their own file, since programs also call variables `error`.
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

unsigned error_message_count;

static void report(int status, int number, const char* file, unsigned line, const char* format,
                   va_list arguments) {
  fflush(stdout);
  fprintf(stderr, file ? "%s:%s:%u: " : "%s: ", program_invocation_name, file, line);
  vfprintf(stderr, format, arguments);
  fprintf(stderr, number != 0 ? ": %s\n" : "\n", strerror(number));
  ++error_message_count;
  if (status != 0) exit(status);
}

void error(int status, int number, const char* format, ...) {
  va_list arguments;
  va_start(arguments, format);
  report(status, number, NULL, 0, format, arguments);
  va_end(arguments);
}

void error_at_line(int status, int number, const char* file, unsigned line, const char* format,
                   ...) {
  va_list arguments;
  va_start(arguments, format);
  report(status, number, file, line, format, arguments);
  va_end(arguments);
}
