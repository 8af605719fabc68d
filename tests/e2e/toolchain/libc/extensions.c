// SPDX-License-Identifier: Apache-2.0
// Uses what only glibc's headers offer. It is compiled as C and as C++.
#include <errno.h>
#include <error.h>
#include <ieee754.h>
#include <limits.h>
#include <linux/types.h>
#include <locale.h>
#include <malloc.h>
#include <math.h>
#include <mcheck.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/queue.h>
#include <sys/stat.h>

// musl's headers would take these names.
static const int pow10[] = {1, 10}, HUGE = 3, PAGE_SIZE = 4;

struct Item {
  __u64 value;
  SLIST_ENTRY(Item) link;
};

int main(void) {
  mtrace();
  mallopt(M_ARENA_MAX, 1);
  SLIST_HEAD(List, Item) list = {NULL};
  struct Item* item = (struct Item*)reallocarray(NULL, 1, sizeof *item);
  item->value = strtoull_l("ff", NULL, 16, newlocale(LC_ALL_MASK, "C", NULL));
  SLIST_INSERT_HEAD(&list, item, link);
  printf("%llu %d %lld %o\n", SLIST_FIRST(&list)->value, pow10[1] + HUGE + PAGE_SIZE, LONG_LONG_MAX,
         ACCESSPERMS);

#define CONSTANT(name) printf("%a %La\n", M_##name##f, M_##name##l)
  CONSTANT(E), CONSTANT(LOG2E), CONSTANT(LOG10E), CONSTANT(LN2), CONSTANT(LN10), CONSTANT(PI),
      CONSTANT(PI_2);
  CONSTANT(PI_4), CONSTANT(1_PI), CONSTANT(2_PI), CONSTANT(2_SQRTPI), CONSTANT(SQRT2),
      CONSTANT(SQRT1_2);
  const union ieee754_double number = {-3.5};
  printf("%d %x %g %d %d %g\n", number.ieee.exponent, number.ieee.mantissa0, gamma(-number.d),
         isnanf(NAN), __isnan(number.d), MAXFLOAT);

  pthread_mutex_t mutex = PTHREAD_RECURSIVE_MUTEX_INITIALIZER_NP;
  const error_t code = pthread_mutex_lock(&mutex) + pthread_mutex_lock(&mutex);
  printf("%d %ld '%s' %s\n", code, TEMP_FAILURE_RETRY(close(99)), basename("a/b/"),
         canonicalize_file_name("/."));

  putchar(getchar());
  fflush(stdin);
  printf("%c %d\n", getchar(), sizeof(FILE) > 0);
  stdin = fmemopen(strdupa("12x"), 3, "r");
  stdout = fopen("written", "w");
  printf("%d", scanf("%*d"));
  putchar(getchar());
  puts(" goes to the file");

  program_invocation_name = strdupa("program");
  error_at_line(0, ENOENT, "table", 7, "no %s", "column");
  return fcloseall() + error_message_count;
}
