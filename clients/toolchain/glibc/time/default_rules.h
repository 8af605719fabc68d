// SPDX-License-Identifier: Apache-2.0
// A part of musl's __tz.c. A zone such as EST5EDT does not say when its clocks change, and Linux
// then follows the United States.

/// Stores the year's rules in musl's form: 'M', the month, the week, the weekday and the second.
static void use_default_rules(long year, int start[5], int end[5]) {
  static const struct {
    int since, start_month, start_week, end_month, end_week;
  } periods[] = {{2007, 3, 2, 11, 1}, {1987, 4, 1, 10, 5}, {1976, 4, 5, 10, 5},
                 {1975, 2, 5, 10, 5}, {1974, 1, 1, 10, 5}, {1967, 4, 5, 10, 5}};
  if (year < 1967) TRAP("the time zone ", getenv("TZ"), " needs rules for dates before 1967");
  int i = 0;
  while (year < periods[i].since) ++i;
  memcpy(start, (int[]){'M', periods[i].start_month, periods[i].start_week, 0, 7200},
         sizeof(int[5]));
  memcpy(end, (int[]){'M', periods[i].end_month, periods[i].end_week, 0, 7200}, sizeof(int[5]));
}
