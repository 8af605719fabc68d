// SPDX-License-Identifier: Apache-2.0
// PROGRAM COUNT TOPIC... prints that many cases of each topic. A vertical tab ends a case, and two
// form feeds end a topic.
#include "cases.h"

#include <locale.h>

static struct {
  const char* name;
  Topic* run;
} topics[40];
static int topic_count;

void add_topic(const char* name, Topic* topic) {
  topics[topic_count].name = name;
  topics[topic_count++].run = topic;
}

static uint64_t state;

uint64_t any_bits(void) {
  uint64_t bits = state += 0x9e3779b97f4a7c15;  // This is SplitMix64.
  bits = (bits ^ bits >> 30) * 0xbf58476d1ce4e5b9;
  bits = (bits ^ bits >> 27) * 0x94d049bb133111eb;
  return bits ^ bits >> 31;
}

long between(long least, long most) { return least + any_bits() % (most - least + 1); }

double any_double(void) {
  static const double corners[] = {0,
                                   1,
                                   0.5,
                                   INFINITY,
                                   NAN,
                                   1e20,
                                   0x1p63,
                                   0x1p31,
                                   0x1p-1022,
                                   0x1p-1074,
                                   999999.5,
                                   99.9,
                                   0x1.fffffffffffffp1023};
  const double sign = between(-1, 1), large = any_bits() >> 11;
  switch (between(0, 5)) {
    case 0:
      return copysign(corners[between(0, sizeof corners / sizeof *corners - 1)], sign);
    case 1:
      return between(-200, 200) / 8.0;
    case 2:
      return between(-99999, 99999) / 1000.0;
    case 3:
      return copysign(scalbn(large, between(-1130, 970)), sign);
    default:
      return copysign(scalbn(large, between(-80, 20)), sign);
  }
}

char* add(char* text, const char* choices) {
  int last = 0;
  for (const char* at = choices; *at; ++at) last += *at == ';';
  for (int skipped = between(0, last); skipped > 0; ++choices) skipped -= *choices == ';';
  return strncat(text, choices, strcspn(choices, ";"));
}

char* add_some(char* text, int most, const char* choices) {
  for (int count = between(0, most); count > 0; --count) add(text, choices);
  return text;
}

char* add_number(char* text) {
  add(text, ";;;;-;-;+; ;\t-");
  switch (between(0, 5)) {
    case 0:
      return add(
          text,
          "NA;N/A;NaN;nan;null;n;inf;Infinity;infin;in;.;-;e5;0x;0X.;0xg;1e;1e+;1D3;1,5;(nil);(n");
    case 1:
      return add(text,
                 "0;010;08;2147483648;4294967296;9223372036854775807;9223372036854775808;"
                 "18446744073709551616;9007199254740993;"
                 "2.2250738585072012e-308;2.4703282292062328e-324;1.7976931348623159e308;3."
                 "4028236e38;1.17549433e-38");
    case 2:
      add_some(add(text, "0x;0x1.;0X.;0x1"), 9, "0;000;8;f;fff;1;C");
      return add(text, ";;p;p3;P-1;p-1030;p-1074;p-140;p1023;p-16400");
    case 3:
      return add_some(text, 5, "0;1;2;5;7;9");
    default:
      add_some(add(add_some(text, 3, "0;1;25;9"), ".;.;"), 9, "0;1;3;5;999;0000;4721");
      return add(text,
                 ";;;e1;E-5;e+22;e38;e-42;e308;e-310;e-324;e4931;e-4945;e99999999999999999999");
  }
}

void show_bytes(const void* bytes, size_t size) {
  putchar('"');
  for (const unsigned char* at = (const unsigned char*)bytes; size-- > 0; ++at) {
    *at >= ' ' && *at <= '~' ? putchar(*at) : printf("<%x>", *at);
  }
  fputs("\" ", stdout);
}

void show(const char* text) {
  text ? show_bytes(text, strlen(text)) : (void)fputs("null ", stdout);
}

void show_errno(void) {
  printf("e%d ", errno);
  errno = 0;
}

int main(int count, char** arguments) {
  for (char** name = arguments + 2; *name; ++name) {
    int topic = 0;
    while (strcmp(topics[topic].name, *name) != 0) ++topic;
    setlocale(LC_ALL, "C");
    for (long turn = 0; turn < atol(arguments[1]); ++turn) {
      state = turn;  // A difference in one case does not disturb the inputs of the next.
      errno = 0;
      topics[topic].run();
      puts("\v");
    }
    fputs("\f\f", stdout);
  }
}
