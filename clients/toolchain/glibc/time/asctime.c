// SPDX-License-Identifier: Apache-2.0
// Accepts fields that are out of range, such as a year of five digits, on which musl crashes.
#include <errno.h>
#include <langinfo.h>
#include <stdio.h>
#include <time.h>

static const char* name(nl_item first, unsigned index, unsigned count) {
  return index < count ? nl_langinfo(first + index) : "???";
}

static char* format(const struct tm* date, char* text, int room) {
  const int size =
      snprintf(text, room, "%s %s%3d %.2d:%.2d:%.2d %ld\n", name(ABDAY_1, date->tm_wday, 7),
               name(ABMON_1, date->tm_mon, 12), date->tm_mday, date->tm_hour, date->tm_min,
               date->tm_sec, date->tm_year + 1900L);
  if (size < room) return text;
  errno = EOVERFLOW;
  return NULL;
}

char* asctime_r(const struct tm* date, char* text) { return format(date, text, 26); }

char* asctime(const struct tm* date) {
  static char text[80];
  return format(date, text, sizeof text);
}
