// SPDX-License-Identifier: Apache-2.0
// Formats each run of ASCII with strftime, and copies other characters whatever the locale.
#include <stdlib.h>
#include <time.h>
#include <wchar.h>

size_t wcsftime(wchar_t* text, size_t room, const wchar_t* format, const struct tm* date) {
  char *run = malloc(wcslen(format) + 2), *formatted = malloc(room + 1);
  size_t length = 0, result = 0;
  run[0] = ' ';  // This tells an empty result from a failure.
  while (length < room) {
    char* end = run + 1;
    while (*format > 0 && *format < 128) *end++ = *format++;
    *end = '\0';
    if (strftime(formatted, room - length + 1, run, date) == 0) break;
    for (const char* at = formatted + 1; *at; ++at) text[length++] = *at;
    text[length++] = *format;
    if (!*format++) {
      result = length - 1;
      break;
    }
  }
  free(run);
  free(formatted);
  return result;
}

size_t wcsftime_l(wchar_t* text, size_t room, const wchar_t* format, const struct tm* date,
                  locale_t locale) {
  return wcsftime(text, room, format, date);
}
