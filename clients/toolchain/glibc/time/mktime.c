// SPDX-License-Identifier: Apache-2.0
// Converts between moments and local times, with glibc's choices where clocks are changed.
#include <stdbool.h>
#include <time.h>

long long __tm_to_secs(const struct tm* date);

enum { HOUR = 3600, WEEK = 7 * 24 * HOUR, MAX_SEARCHED_WEEKS = 380 };

static struct tm local_at(time_t moment) {
  struct tm date = {0};
  localtime_r(&moment, &date);
  return date;
}

/// Returns the offset from UTC in the nearest period of summer time, or of standard time.
static long nearest_offset(time_t moment, bool summer) {
  for (long weeks = 0; weeks < MAX_SEARCHED_WEEKS; weeks = weeks < 0 ? -weeks : -weeks - 1) {
    const struct tm date = local_at(moment + weeks * WEEK);
    if (date.tm_isdst == summer) return date.tm_gmtoff;
  }
  return local_at(moment).tm_gmtoff + (summer ? HOUR : -HOUR);
}

/// Returns the offset from UTC with which a reading of the local clock is to be understood.
static long offset_for(time_t reading, int summer, long guess) {
  const struct tm first = local_at(reading - local_at(reading - guess).tm_gmtoff);
  const struct tm second = local_at(reading - first.tm_gmtoff);
  if (first.tm_gmtoff != second.tm_gmtoff) {  // The clocks have skipped this reading.
    return first.tm_isdst == (summer > 0) ? first.tm_gmtoff : second.tm_gmtoff;
  }
  return summer < 0 ? first.tm_gmtoff : nearest_offset(reading - first.tm_gmtoff, summer);
}

time_t mktime(struct tm* date) {
  static long offset;  // An hour that occurs twice is understood as in the previous call.
  struct tm copy = *date;
  // Seconds beyond the minute count as elapsed time, also across a change of the clocks.
  copy.tm_sec = date->tm_sec < 0 ? 0 : date->tm_sec > 59 ? 59 : date->tm_sec;
  const time_t reading = __tm_to_secs(&copy);
  offset = offset_for(reading, date->tm_isdst, offset);
  const time_t moment = reading - offset + date->tm_sec - copy.tm_sec;
  if (!localtime_r(&moment, &copy)) return -1;
  *date = copy;
  return moment;
}

time_t timelocal(struct tm* date) { return mktime(date); }
