// SPDX-License-Identifier: Apache-2.0
// Dates and time zones.
#include <time.h>
#include <wchar.h>

#include "cases.h"

#define LETTERS "a;A;b;B;c;C;d;D;e;F;g;G;h;H;I;j;k;l;m;M;n;p;P;r;R;s;S;t;T;u;U;V;w;W;x;X;y;Y;z;Z;%"

static void choose_zone(void) {
  char zone[64] = "";
  add(zone,
      "UTC0;UTC0;JST-9;<+0545>-5:45;LONGERNAME3:30:15;CET-1CEST,M3.5.0,M10.5.0/"
      "3;EST5EDT,M3.2.0,M11.1.0;"
      "AEST-10AEDT,M10.1.0,M4.1.0/3;AAA3BBB2:30,J60/0,300/25");
  show(zone);
  setenv("TZ", zone, 1);
  tzset();
}

static time_t any_moment(void) { return between(0, 9) ? between(-1e9, 5e9) : between(-1e11, 4e11); }

static void show_date(const struct tm* date) {
  printf("%d-%d-%d %d:%d:%d w%d y%d s%d %ld %s; ", date->tm_year, date->tm_mon, date->tm_mday,
         date->tm_hour, date->tm_min, date->tm_sec, date->tm_wday, date->tm_yday, date->tm_isdst,
         date->tm_gmtoff, date->tm_zone);
}

TOPIC(strftime) {
  char format[64] = "", text[200];
  wchar_t wide_format[64], wide[200];
  choose_zone();
  struct tm date = *localtime(&(time_t){any_moment()});
  if (!between(0, 9)) date.tm_zone = NULL, date.tm_isdst = between(-1, 0);
  for (int count = between(1, 2); count > 0; --count) {
    add(add_some(add(format, "%; %"), 2, ";;_;-;0;^;#"), ";;;1;3;12");
    add(add(format, ";;;;E;O"), LETTERS ";f;N;:z;");
  }
  show(format);
  const size_t room = between(0, 5) ? sizeof text : between(0, 12);
  show_bytes(text, strftime(text, room, format, &date));
  if (strchr(format, 'Z')) return;  // glibc's wcsftime does not change the case of the zone.
  mbstowcs(wide_format, format, 64);
  printf("%.*ls", (int)wcsftime(wide, room, wide_format, &date), wide);
}

TOPIC(strptime) {
  char format[64] = "", text[300];
  choose_zone();
  add(format, ";;;%Y %j;%Y-%m-%d;%y%m%d;%Y %U %w;%Y %W %a;%d %b %Y;%I %p;%C%y;%FT%T%z");
  for (int count = between(0, 3); count > 0; --count)
    add(add(format, " %; %;/%;%; %-; %2"), LETTERS);
  add(format, ";;; %EY; %Od");  // glibc misreads some conversions that follow a modifier.
  strftime(text, sizeof text, format, localtime(&(time_t){between(0, 4e9)}));
  if (*text && !between(0, 2)) {
    const int place = between(0, strlen(text) - 1);
    text[place] = "0139 :Zx"[between(0, 8)];
  }
  show(format);
  show(text);
  struct tm date = between(0, 1) ? (struct tm){0} : (struct tm){1, 2, 3, 4, 5, 96, 6, 7, -1};
  const char* rest = strptime(text, format, &date);
  show(rest);
  if (!rest && strchr(format, 's')) return;  // A year that overflows leaves arbitrary fields.
  // For a day outside the year, glibc reads beyond its table of months.
  if (date.tm_yday >= -1 &&
      date.tm_yday < 365 + (date.tm_year % 4 == 0 && date.tm_year % 100 != 0) &&
      (date.tm_yday >= 0 || !strpbrk(format, "UW")))
    show_date(&date);
}

TOPIC(localtime) {
  choose_zone();
  const time_t moment = any_moment();
  printf("%ld %s %s %ld %d ", moment, tzname[0], tzname[1], timezone, daylight);
  show(ctime(&moment));
  const struct tm* date = localtime(&moment);
  show_date(date);
  show_date(gmtime(&moment));
  show_date(date);
}

TOPIC(mktime) {
  choose_zone();
  struct tm date = {.tm_year = between(40, 150)};
  const int excess = between(0, 3) ? 0 : 5000;
  // Clocks change in the early hours of these months.
  date.tm_mon = excess ? between(-30, 30) : (int[]){2, 3, 9, 10}[between(0, 3)];
  date.tm_mday = between(1 - excess, 31 + excess);
  date.tm_hour = between(-excess, 3 + excess);
  date.tm_min = between(-excess, 59 + excess);
  date.tm_sec = between(-excess, 60 + excess);
  date.tm_isdst = between(-1, 1);
  struct tm universal = date;
  show_date(&date);
  printf("%ld %ld ", mktime(&date), timegm(&universal));
  show_date(&date);
  show_date(&universal);
}

TOPIC(zone_without_rules) {
  setenv("TZ", between(0, 1) ? "EST5EDT" : "PST8PDT", 1);
  // Without the package tzdata, glibc knows only the rules since 2007.
  show_date(localtime(&(time_t){between(1.2e9, 2e9)}));
}
