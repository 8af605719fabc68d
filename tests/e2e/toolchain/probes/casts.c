// SPDX-License-Identifier: Apache-2.0
// Calls functions through pointers of other types. With an argument, it makes one harmful call.
#include <pthread.h>
#include <setjmp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ON(name) if (count > 1 && strcmp(arguments[1], name) == 0)
#define HIDDEN(result, parameters, function) ((result(*) parameters)(pointer = function, pointer))

typedef struct {
  int first, second;
} Pair;

static void* volatile pointer;
static jmp_buf place;

static void work(const char* text) { puts(text); }
static void idle(void) { puts("idle"); }
static int finish(void) { return puts("finish"); }
static long ascending(const int* a, const int* b) { return *a - *b; }
static int twice(int value) { return 2 * value; }
static double half(double value) { return value / 2; }
static int show(Pair pair) { return printf("%d %d\n", pair.first, pair.second); }
static int jump(long value) { longjmp(place, value); }

int main(int count, char** arguments) {
  ON("missing") return HIDDEN(int, (void), twice)();
  ON("float") return HIDDEN(double, (float), half)(1);
  ON("visible") return ((double (*)(long))half)(count);
  ON("result") return HIDDEN(long, (double), half)(1);
  ON("structure") return HIDDEN(int, (int), show)(1);
  ON("to variadic") return HIDDEN(int, (const char*, int), printf)("%d", 1);
  ON("from variadic") return HIDDEN(int, (double, ...), twice)(1, 2);
  if (count > 1) return HIDDEN(int, (void), idle)();

  pthread_t thread;
  pthread_create(&thread, NULL, (void* (*)(void*))work, "thread");
  pthread_join(thread, NULL);
  pthread_create(&thread, NULL, (void* (*)(void*))idle, NULL);
  pthread_join(thread, NULL);
  atexit((void (*)(void))finish);
  int values[] = {3, 1, 2};
  qsort(values, 3, sizeof *values, (int (*)(const void*, const void*))ascending);
  HIDDEN(void, (const char*, ...), printf)("%d %d %d\n", values[0], values[1], values[2]);
  HIDDEN(int, (const char*, ...), work)("only the format", 1);
  HIDDEN(void, (Pair), show)((Pair){4, 5});
  HIDDEN(int, (void*, int), free)(malloc(1), 0);
  printf("%d\n", HIDDEN(int, (), twice)(4L, 2.0));
  printf("%d\n", ((int (*)(const char*))strlen)(count ? "four" : ""));
  if (!setjmp(place)) HIDDEN(void, (int), jump)(1);
}
