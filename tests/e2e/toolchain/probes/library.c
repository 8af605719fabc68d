// SPDX-License-Identifier: Apache-2.0
// Prints results that differ between C libraries.
#define _GNU_SOURCE
#include <ctype.h>
#include <errno.h>
#include <getopt.h>
#include <inttypes.h>
#include <locale.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

static uint64_t hash(uint64_t sum, const void* bytes, size_t size) {
  for (size_t i = 0; i < size; ++i) sum = (sum ^ ((const unsigned char*)bytes)[i]) * 0x100000001b3;
  return sum;
}

static void generators(void) {
  printf("unseeded %d %a\n", rand(), drand48());
  const unsigned seeds[] = {0, 1, 42, 2147483647, 2147483648, 4294967295};
  for (int i = 0; i < 6; ++i) {
    unsigned seed = seeds[i];
    srand(seed);
    srand48(seed);
    for (int j = 0; j < 40; ++j)
      printf("%d %ld %d %ld %ld %a\n", rand(), random(), rand_r(&seed), lrand48(), mrand48(),
             drand48());
    for (size_t size = 8; size <= 256; size *= 2) {
      int state[64];
      char* old = initstate(seeds[i], (char*)state, size);
      printf("state of %zu: %ld %ld\n", size, random(), random());
      setstate(old);
    }
  }
}

static int by_first_byte(const void* a, const void* b) { return *(char*)a % 5 - *(char*)b % 5; }
static int never_equal(const void* a, const void* b) { return by_first_byte(a, b) < 0 ? -1 : 1; }
static int greater(const void* a, const void* b, void* context) { return by_first_byte(a, b) > 0; }

static void sorting(void) {
  static char items[40 * 200];
  for (size_t size = 1; size <= 40; ++size) {
    for (int turn = 0; turn < 9; ++turn) {
      const size_t count = rand() % (turn < 3 ? 5 : 200);
      for (size_t i = 0; i < count * size; ++i) items[i] = rand();
      if (turn % 3 == 0) qsort_r(items, count, size, greater, NULL);
      if (turn % 3 != 0) qsort(items, count, size, turn % 3 == 1 ? by_first_byte : never_equal);
      const char* found = bsearch("a", items, count, size, by_first_byte);
      printf("sorted %zu: %lx %ld\n", size, hash(0, items, sizeof items),
             found ? found - items : -1);
    }
  }
}

static void options(void) {
  static int flag;
  char* pool[] = {"x",       "y",      "-",       "--",       "-a",    "-ab",    "-b",
                  "-b5",     "-c",     "-c7",     "-z",       "--all", "--al",   "--all=1",
                  "--bound", "--bo=3", "--color", "-color=2", "-al",   "--none", "-t"};
  const char* letters[] = {"ab:c::t", "+ab:c::", "-ab:c::", ":ab:c::"};
  const struct option names[] = {
      {"all", 0, &flag, 1}, {"also", 0, 0, 2}, {"bound", 1, 0, 3}, {"color", 2, 0, 4}, {0}};
  opterr = 0;
  for (int turn = 0; turn < 3000; ++turn) {
    char* words[8] = {"program"};
    const int count = 1 + rand() % 7;
    for (int i = 1; i < count; ++i)
      printf("%s ", words[i] = pool[rand() % (sizeof pool / sizeof *pool)]);
    optind = 0;
    for (int found = 0, index = -1; found != -1;) {
      found = turn % 3 == 0 ? getopt(count, words, letters[turn % 4])
                            : (turn % 3 == 1 ? getopt_long : getopt_long_only)(
                                  count, words, letters[turn % 4], names, &index);
      printf("(%d %d %s %d %d)", found, optind, optarg, index, found == '?' ? optopt : 0);
      if (found == 't' && optind < count) ++optind;  // Programs take further values in this way.
    }
    for (int i = 1; i < count; ++i) printf(" %s", words[i]);
    puts("");
  }
}

static void formats(void) {
  char text[4000] = "start";
  for (int i = 0; i < 400; ++i) sprintf(text, "%s,%d", text, i);
  puts(text);
  printf("%p %10p %Ld %qu %Zd %llf %'d\n", NULL, (void*)255, -1LL, 1LL << 40, 3L, 2.5L, 12345);
  printf("%d% (of all) 100%\n", 5);
  printf("%.1f%) %5%|\n", 2.25);
  long long number = 0;
  sscanf("123456789012", "%Ld", &number);
  printf("%lld %" PRIuFAST32 " %d %s\n", number, UINT_FAST32_MAX, BUFSIZ, setlocale(LC_ALL, ""));
  printf("%d %s, %s\n", ERANGE, strerror(ERANGE), strerror(ENOMEM));
  for (int i = 0; i < 3000; ++i) {
    const double value = i % 2 ? ldexp(drand48(), rand() % 2100 - 1075)
                               : (rand() % 20000 - 500) / (i % 4 ? 16.0 : 1000.0);
    sprintf(text, "%.*g", i % 25, value);
    printf("%s %.*f %e %.17g %.9g %.25Lg\n", text, i % 7, value, value, atof(text),
           strtof(text, NULL), strtold(text, NULL));
  }
  const char* odd[] = {"1e",  "1e+x",  "0x",   ".",     "-0", "1.e2",
                       "inf", "0x1p3", " +.5", "1e999", "12E"};
  for (int i = 0; i < sizeof odd / sizeof *odd; ++i) {
    char* end;
    double scanned = 7, value = strtod(odd[i], &end);
    const int count = sscanf(odd[i], "%lf%s", &scanned, strcpy(text, ""));
    printf("%s: %g '%s' %d %g '%s'\n", odd[i], value, end, count, scanned, text);
  }
}

static void texts(void) {
  char text[100] = "";
  const time_t moment = 1L << 32;
  printf("%d %s\n", sscanf("abc", "%63c", text), text);
  strftime(text, sizeof text, "%c %l %k %P %Z", gmtime(&moment));
  printf("%s %s", text, ctime(&moment));
  puts(strerror_r(ENOENT, text, sizeof text));
  printf("%d %ld\n", atoi("99999999999999999999"), atol("99999999999999999999"));
  for (int c = -1; c < 256; ++c) {
    printf("%d %d %d %d %d %d\n", isalpha(c), (isalpha)(c), isdigit(c), isspace(c), ispunct(c),
           isalnum(c));
  }
}

static void memory(void) {
  static char bytes[1000], other[1000], *blocks[500];
  uint64_t sum = 0;
  for (size_t size = 0; size < 300; ++size) {
    for (int shift = -40; shift <= 40; shift += 13) {
      for (int i = 0; i < 500; ++i) bytes[i] = i * 7 + size;
      memmove(bytes + 50 + shift, bytes + 50, size);
      memcpy(other, bytes, size);
      other[rand() % 300] ^= 0x80;
      sum += memcmp(bytes, other, size) > 0;
      memset(bytes + 500 + shift, size, size);
      char** block = blocks + rand() % 500;
      free(*block);
      *block = realloc(calloc(size, 3), size + 1);
      sum = hash(hash(sum, *block, size), bytes, sizeof bytes);
      memset(*block, 1, size);
    }
  }
  printf("memory %lx\n", sum);
}

int main(void) {
  generators();
  sorting();
  options();
  formats();
  texts();
  memory();
}
