// SPDX-License-Identifier: Apache-2.0
// Formats dates with GNU's flags and widths.
#include <ctype.h>
#include <langinfo.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "calendar.h"

typedef struct {
  char* text;
  size_t room, length;  ///< The length also counts what did not fit.
  // These describe the current conversion.
  long width;
  char padding;  ///< One of the flags _, - and 0, if any was given.
  bool upper, lower, swaps_case;
} Writer;

static void repeat(Writer* out, char character, long count) {
  if (count <= 0) return;
  if (out->length + count < out->room) memset(out->text + out->length, character, count);
  out->length += count;
}

static void write_part(Writer* out, const char* text, long size) {
  repeat(out, out->padding == '0' ? '0' : ' ', out->width - size);
  for (long i = 0; i < size; ++i) {
    repeat(out, out->lower ? tolower(text[i]) : out->upper ? toupper(text[i]) : text[i], 1);
  }
}

static void write_text(Writer* out, const char* text) { write_part(out, text, strlen(text)); }

static void write_name(Writer* out, nl_item first, unsigned index, unsigned count) {
  out->upper |= out->swaps_case;
  write_text(out, index < count ? nl_langinfo(first + index) : "?");
}

static void write_number(Writer* out, long value, int digits) {
  char text[24];
  const int size = snprintf(text, sizeof text, "%ld", value);
  if (out->padding != '-' && out->width < digits) out->width = digits;
  if (!out->padding) out->padding = '0';
  const bool sign_leads = value < 0 && out->padding == '0';
  repeat(out, '-', sign_leads);
  out->width -= sign_leads;
  write_part(out, text + sign_leads, size - sign_leads);
}

/// Writes a part of ISO 8601's date, in which a week belongs to the year of its Thursday.
static void write_week_date(Writer* out, char letter, const struct tm* date) {
  long year = date->tm_year + 1900L, thursday = date->tm_yday - modulo(date->tm_wday - 1L, 7) + 3;
  if (thursday < 0) {
    thursday += 365 + is_leap(--year);
  } else if (thursday >= 365 + is_leap(year)) {
    thursday -= 365 + is_leap(year++);
  }
  if (letter == 'G') return write_number(out, year, 1);
  write_number(out, letter == 'g' ? modulo(year, 100) : thursday / 7 + 1, 2);
}

static void write_offset(Writer* out, const struct tm* date) {
  if (date->tm_isdst < 0) return;
  const long minutes = labs(date->tm_gmtoff / 60);
  write_text(out, date->tm_gmtoff < 0 ? "-" : "+");
  write_number(out, minutes / 60 * 100 + minutes % 60, 4);
}

static void write_seconds(Writer* out, struct tm date) {
  char text[24];
  write_part(out, text, snprintf(text, sizeof text, "%ld", mktime(&date)));
}

static const char* zone_name(const struct tm* date) {
  if (date->tm_zone && *date->tm_zone) return date->tm_zone;
  tzset();
  return date->tm_isdst < 0 ? "" : date->tm_isdst > 1 ? "?" : tzname[date->tm_isdst];
}

static void convert(Writer* out, char letter, const struct tm* date) {
  const long year = date->tm_year + 1900L, day = date->tm_yday, weekday = date->tm_wday;
  const int hour = date->tm_hour;
  char expanded[128];
  if (!out->padding && strchr("ekl", letter)) out->padding = '_';
  out->lower = letter == 'P' || (out->swaps_case && strchr("pZ", letter));
  // clang-format off
  switch (letter) {
    case 'a':           return write_name(out, ABDAY_1, weekday, 7);
    case 'A':           return write_name(out, DAY_1, weekday, 7);
    case 'b': case 'h': return write_name(out, ABMON_1, date->tm_mon, 12);
    case 'B':           return write_name(out, MON_1, date->tm_mon, 12);
    case 'C':           return write_number(out, floor_divide(year, 100), 1);
    case 'd': case 'e': return write_number(out, date->tm_mday, 2);
    case 'g': case 'G':
    case 'V':           return write_week_date(out, letter, date);
    case 'H': case 'k': return write_number(out, hour, 2);
    case 'I': case 'l': return write_number(out, hour > 12 ? hour - 12 : hour ?: 12, 2);
    case 'j':           return write_number(out, day + 1, 3);
    case 'm':           return write_number(out, date->tm_mon + 1L, 2);
    case 'M':           return write_number(out, date->tm_min, 2);
    case 'n':           return write_text(out, "\n");
    case 'p': case 'P': return write_text(out, hour < 12 ? "AM" : "PM");
    case 's':           return write_seconds(out, *date);
    case 'S':           return write_number(out, date->tm_sec, 2);
    case 't':           return write_text(out, "\t");
    case 'u':           return write_number(out, (weekday + 6) % 7 + 1, 1);
    case 'U':           return write_number(out, (day + 7 - weekday) / 7, 2);
    case 'w':           return write_number(out, weekday, 1);
    case 'W':           return write_number(out, (day + 7 - (weekday + 6) % 7) / 7, 2);
    case 'y':           return write_number(out, modulo(year, 100), 2);
    case 'Y':           return write_number(out, year, 1);
    case 'z':           return write_offset(out, date);
    case 'Z':           return write_text(out, zone_name(date));
    case '%':           return write_text(out, "%");
  }
  // clang-format on
  write_part(out, expanded, strftime(expanded, sizeof expanded, expansion_of(letter), date));
}

/// Writes the conversion whose % is at `start`, and returns its end. An unknown one is copied.
static const char* write_conversion(Writer* out, const char* start, const struct tm* date) {
  const char* at = start + 1;
  *out = (Writer){out->text, out->room, out->length};
  for (; *at && strchr("_-0^#", *at); ++at) {
    out->upper |= *at == '^';
    out->swaps_case |= *at == '#';
    if (*at != '^' && *at != '#') out->padding = *at;
  }
  for (; isdigit(*at); ++at) {
    if (out->width < INT_MAX) out->width = 10 * out->width + *at - '0';
  }
  const char* known = *at == 'E'   ? "cCnpPrRstTuxXyYzZ%"
                      : *at == 'O' ? "bBCdegGhHIjklmMnpPrRsStTuUVwWyzZ%"
                                   : "aAbBcCdDeFgGhHIjklmMnpPrRsStTuUVwWxXyYzZ%";
  at += *at == 'E' || *at == 'O';
  const char* end = *at ? at + 1 : at;
  if (*at && strchr(known, *at)) {
    convert(out, *at, date);
  } else {
    out->upper |= out->swaps_case && (*at == 'b' || *at == 'h');
    write_part(out, start, end - start);
  }
  return end;
}

size_t strftime(char* text, size_t room, const char* format, const struct tm* date) {
  Writer out = {text, room};
  while (*format) {
    if (*format == '%') {
      format = write_conversion(&out, format, date);
    } else {
      repeat(&out, *format++, 1);
    }
  }
  if (out.length >= room) return 0;
  text[out.length] = '\0';
  return out.length;
}

size_t strftime_l(char* text, size_t room, const char* format, const struct tm* date,
                  locale_t locale) {
  return strftime(text, room, format, date);
}
