// SPDX-License-Identifier: Apache-2.0
// The libFuzzer target for the parsers in clients/toolchain/glibc. An input is a letter that
// chooses the parser, a byte of flags, a pattern or format, a zero byte, and a text.
#include <assert.h>
#include <locale.h>
#include <stdarg.h>
#include <string.h>

#include "fuzzed.h"
#undef strtod

enum { MAX_INPUT_BYTES = 100 };

void __vcp_trap(const char* const* parts) { abort(); }

// These stand in for musl, so that a format is first rejected and then rewritten.
int __vfprintf_double(FILE* file, const char* format, va_list arguments) { return -2; }
int __vfprintf_long(FILE* file, const char* format, va_list arguments) { return strlen(format); }

static int count_of(const char* text, const char* characters) {
  int count = 0;
  for (; *text; ++text) count += strchr(characters, *text) != NULL;
  return count;
}

static int call(int (*function)(FILE*, const char*, va_list), FILE* file, const char* format, ...) {
  va_list arguments;
  va_start(arguments, format);
  const int result = function(file, format, arguments);
  va_end(arguments);
  return result;
}

static void scan(const char* format, char* text) {
  // The caller would have to supply more arguments, or to free them.
  if (count_of(format, "%") > 3 || strpbrk(format, "$m")) return;
  long double target[MAX_INPUT_BYTES];
  FILE* file = fmemopen(text, strlen(text), "r");
  assert(call(our_vfscanf, file, format, target, target, target) <= count_of(format, "%"));
  fclose(file);
}

static void match(const char* pattern, const char* text, int flags) {
  // Counts multiply the size of an expression, and references take exponential time.
  const int digits = count_of(pattern, "0123456789");
  if (digits > 3 ||
      (digits > 0 && strchr(pattern, '\\') && strlen(pattern) + 2 * strlen(text) > 20))
    return;
  regex_t compiled;
  regmatch_t groups[3];
  if (our_regcomp(&compiled, pattern, flags & 7) != 0) return;
  if (our_regexec(&compiled, text, 3, groups, flags >> 3 & 3) == 0) {
    for (int i = 0; i < 3; ++i)
      assert(groups[i].rm_so <= groups[i].rm_eo && groups[i].rm_eo <= (int)strlen(text));
  }
  our_regfree(&compiled);
}

static void read_and_write_date(const char* format, const char* text) {
  struct tm date = {0};
  char written[40];
  const char* end = our_strptime(text, format, &date);
  assert(!end || end <= text + strlen(text));
  assert(our_strftime(written, sizeof written, format, &date) < sizeof written);
}

/// Compares with glibc. The zeros between the parts make long numbers out of short inputs.
static void read_number(const char* start, int zeros, const char* rest) {
  char *text, *our_end, *end;
  asprintf(&text, "%s%.*d%s", start, zeros, 0, rest);
  const double ours = our_strtod(text, &our_end), expected = strtod(text, &end);
  // Some versions of glibc round subnormal numbers wrongly.
  assert(our_end == end && (ours == expected || !__builtin_isnormal(expected)));
  free(text);
}

/// Tries numbers that exceed the parser's buffer, which are too slow to be mutated.
int LLVMFuzzerInitialize(int* count, char*** arguments) {
  read_number("9007199254740993.", 12000, "1");
  read_number("9.", 12000, "1e-4965");
  return 0;
}

int LLVMFuzzerTestOneInput(const char* bytes, size_t size) {
  if (size < 2 || size > MAX_INPUT_BYTES) return -1;
  const int flags = (unsigned char)bytes[1];
  char* pattern = strndup(bytes + 2, size - 2);
  const size_t used = strlen(pattern) + 3;
  char* text = used < size ? strndup(bytes + used, size - used) : strdup("");
  setlocale(LC_CTYPE, flags & 32 ? "C.UTF-8" : "C");
  if (*bytes == 'd') read_and_write_date(pattern, text);
  if (*bytes == 'f') our_fnmatch(pattern, text, flags & 31);
  if (*bytes == 'n') read_number(pattern, flags, text);
  if (*bytes == 'p') call(our_vfprintf, NULL, pattern);
  if (*bytes == 'r') match(pattern, text, flags);
  if (*bytes == 's') scan(pattern, text);
  free(pattern);
  free(text);
  return 0;
}
