// SPDX-License-Identifier: Apache-2.0
// Parses dates. Like glibc and unlike musl, it derives the fields that follow from those it has
// read, such as the month from the day of the year.
#include <ctype.h>
#include <langinfo.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "calendar.h"

typedef struct {
  const char* at;
  struct tm date;
  int century, week;  ///< Each is -1 until it is read.
  int first_weekday;  ///< Weeks begin on Sunday (0) or on Monday (1).
  bool has_month, has_day, has_weekday, has_day_of_year, has_short_year;
  bool has_twelve_hours, is_afternoon, changes_date;
} Parser;

static void skip_spaces(Parser* in) {
  while (isspace(*in->at)) ++in->at;
}

/// Reads at most as many digits as `most` has, and stores their value minus `origin`.
static bool read_number(Parser* in, int least, int most, int origin, int* field) {
  skip_spaces(in);
  if (!isdigit(*in->at)) return false;
  int value = 0;
  for (int places = most; places > 0 && 10 * value <= most && isdigit(*in->at); places /= 10) {
    value = 10 * value + *in->at++ - '0';
  }
  if (value < least || value > most) return false;
  *field = value - origin;
  return true;
}

static bool read_word(Parser* in, const char* word, size_t size) {
  if (strncasecmp(in->at, word, size) != 0) return false;
  in->at += size;
  return true;
}

static bool read_name(Parser* in, nl_item first, int count, int* field) {
  for (int i = 0; i < count; ++i) {
    const char* name = nl_langinfo(first + i);
    if (read_word(in, name, strlen(name)) || read_word(in, name, 3)) {
      *field = i;
      return true;
    }
  }
  return false;
}

static bool read_digits(Parser* in, time_t* value) {
  const char* start = in->at;
  for (*value = 0; isdigit(*in->at); ++in->at) *value = 10UL * *value + *in->at - '0';
  return in->at > start;
}

/// Reads Z, +hh, +hhmm or +hh:mm.
static bool read_offset(Parser* in) {
  skip_spaces(in);
  const char sign = *in->at++;
  int value = 0, digits = 0;
  if (sign != 'Z') {
    if (sign != '+' && sign != '-') return false;
    while (digits < 4 && isdigit(*in->at)) {
      value = 10 * value + *in->at++ - '0';
      if (++digits == 2 && *in->at == ':') ++in->at;
    }
    if (digits == 2) value *= 100;
    if ((digits != 2 && digits != 4) || value % 100 >= 60) return false;
  }
  in->date.tm_gmtoff = (sign == '-' ? -60 : 60) * (value / 100 * 60 + value % 100);
  return true;
}

/// Reads a number whose highest value stands for 0, such as 12 o'clock.
static bool read_cyclic(Parser* in, int period, int* field) {
  if (!read_number(in, 1, period, 0, field)) return false;
  *field %= period;
  return true;
}

static bool read_short_year(Parser* in) {
  if (!read_number(in, 0, 99, 0, &in->date.tm_year)) return false;
  if (in->date.tm_year < 69) in->date.tm_year += 100;
  return true;
}

static bool skip_zone_name(Parser* in) {
  skip_spaces(in);
  while (*in->at && !isspace(*in->at)) ++in->at;
  return true;
}

static bool read_field(Parser* in, char letter) {
  struct tm* date = &in->date;
  int ignored;
  time_t number;
  if (strchr("bBCdehmyY", letter)) in->changes_date = true;
  if (strchr("HkIl", letter)) in->has_twelve_hours = letter == 'I' || letter == 'l';
  if (strchr("yY", letter)) in->has_short_year = letter == 'y';
  if (strchr("UW", letter)) in->first_weekday &= letter == 'W';
  // clang-format off
  switch (letter) {
    case 'a': case 'A': return in->has_weekday = read_name(in, DAY_1, 7, &date->tm_wday);
    case 'b': case 'B':
    case 'h':           return in->has_month = read_name(in, MON_1, 12, &date->tm_mon);
    case 'C':           return read_number(in, 0, 99, 0, &in->century);
    case 'd': case 'e': return in->has_day = read_number(in, 1, 31, 0, &date->tm_mday);
    case 'g':           return read_number(in, 0, 99, 0, &ignored);
    case 'G':           return read_digits(in, &number);
    case 'H': case 'k': return read_number(in, 0, 23, 0, &date->tm_hour);
    case 'I': case 'l': return read_cyclic(in, 12, &date->tm_hour);
    case 'j':           return in->has_day_of_year = read_number(in, 1, 366, 1, &date->tm_yday);
    case 'm':           return in->has_month = read_number(in, 1, 12, 1, &date->tm_mon);
    case 'M':           return read_number(in, 0, 59, 0, &date->tm_min);
    case 'n': case 't': skip_spaces(in); return true;
    case 'p':           in->is_afternoon = read_word(in, "PM", 2);
                        return in->is_afternoon || read_word(in, "AM", 2);
    case 's':           return read_digits(in, &number) && localtime_r(&number, date);
    case 'S':           return read_number(in, 0, 61, 0, &date->tm_sec);
    case 'u':           return in->has_weekday = read_cyclic(in, 7, &date->tm_wday);
    case 'U': case 'W': return read_number(in, 0, 53, 0, &in->week);
    case 'V':           return read_number(in, 0, 53, 0, &ignored);
    case 'w':           return in->has_weekday = read_number(in, 0, 6, 0, &date->tm_wday);
    case 'y':           return read_short_year(in);
    case 'Y':           return read_number(in, 0, 9999, 1900, &date->tm_year);
    case 'z':           return read_offset(in);
    case 'Z':           return skip_zone_name(in);
    case '%':           return read_word(in, "%", 1);
    default:            return false;
  }
  // clang-format on
}

static bool read_format(Parser* in, const char* format);

static bool read_conversion(Parser* in, char letter) {
  if (!expansion_of(letter)) return read_field(in, letter);
  // A conversion such as %T stores either all its fields or none.
  Parser attempt = *in;
  if (!read_format(&attempt, expansion_of(letter))) return false;
  *in = attempt;
  return true;
}

static bool read_format(Parser* in, const char* format) {
  for (; *format; ++format) {
    if (isspace(*format)) {
      skip_spaces(in);
    } else if (*format != '%') {
      if (*in->at++ != *format) return false;
    } else {
      // The flags, widths and modifiers of strftime are allowed, and mean nothing.
      format += 1 + strspn(format + 1, "_-0^#");
      format += strspn(format, "0123456789");
      const char* allowed = *format == 'E' ? "cCxXyY" : *format == 'O' ? "bBdehHImMSUVwWy" : NULL;
      if (allowed && !strchr(allowed, *++format)) return false;
      if (!read_conversion(in, *format)) return false;
    }
  }
  return true;
}

static int days_before(long year, int month) {
  static const short days[] = {0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334, 365};
  return days[month] + (month > 1 && is_leap(year));
}

static int weekday_of(long year, int month, long day) {
  const long counted = year - (month < 2);  // This is the last year whose February has passed.
  const long leap_days = counted / 4 - counted / 100 + counted / 400;
  return modulo(year + leap_days + days_before(1, month) + day - 1, 7);
}

/// Derives the month and its day from the day of the year, unless they were read.
static void derive_month_and_day(Parser* in, long year) {
  struct tm* date = &in->date;
  int month = 0;
  while (month < 12 && days_before(year, month + 1) <= date->tm_yday) ++month;
  if (!in->has_month) date->tm_mon = month;
  if (!in->has_day) date->tm_mday = date->tm_yday + 1L - days_before(year, month);
}

static void derive_fields(Parser* in) {
  struct tm* date = &in->date;
  if (in->has_twelve_hours && in->is_afternoon) date->tm_hour += 12;
  if (in->century >= 0) {
    date->tm_year = 100 * (in->century - 19) + (in->has_short_year ? date->tm_year % 100 : 0);
  }
  const long year = date->tm_year + 1900L;
  const bool derives_month = in->changes_date && !in->has_weekday && in->has_day_of_year;
  if (derives_month) derive_month_and_day(in, year);
  if (in->changes_date && (derives_month || (unsigned)date->tm_mon < 12)) {
    if (!in->has_weekday) date->tm_wday = weekday_of(year, date->tm_mon, date->tm_mday);
    if (!in->has_day_of_year) date->tm_yday = days_before(year, date->tm_mon) - 1L + date->tm_mday;
  }
  if (in->week >= 0 && in->has_weekday) {
    if (!in->has_day_of_year) {
      const int first_week = modulo(in->first_weekday - weekday_of(year, 0, 1), 7);
      date->tm_yday =
          first_week + 7 * (in->week - 1) + modulo(date->tm_wday - in->first_weekday, 7);
    }
    derive_month_and_day(in, year);
  }
}

char* strptime(const char* text, const char* format, struct tm* date) {
  Parser in = {.at = text, .date = *date, .century = -1, .week = -1, .first_weekday = 1};
  const bool matches = read_format(&in, format);
  if (matches) derive_fields(&in);
  *date = in.date;
  return matches ? (char*)in.at : NULL;
}
