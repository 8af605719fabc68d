// SPDX-License-Identifier: Apache-2.0
// Threads that use much of their stacks, and pause there.
#include <alloca.h>
#include <unistd.h>

#include "scenes.h"

#define APART __attribute__((noinline)) static

APART long sum_of(const char* bytes, long size) {
  long sum = 0;
  for (long i = 0; i < size; i += 61) sum += bytes[i];
  return sum;
}

APART long fill_and_wait(char* bytes, long size, int value) {
  memset(bytes, value, size);
  usleep(1);
  return sum_of(bytes, size);
}

APART long descend(int depth, int value) {
  char frame[1000];
  memset(frame, value + depth, sizeof frame);
  if (depth % 500 == 0) usleep(1);
  return (depth ? descend(depth - 1, value) : 0) + sum_of(frame, sizeof frame);
}

APART long use_frame(int value) {
  _Alignas(4096) char frame[3 << 20];
  return fill_and_wait(frame, sizeof frame, value) + (long)frame % 4096;
}

APART long use_array(long size, int value) {
  char frame[size];
  return fill_and_wait(frame, size, value) + fill_and_wait(alloca(size), size, 1) + frame[5];
}

APART long use_array_in_leaf(long count) {
  long values[count];
  for (long i = 0; i < count; ++i) values[i * 7 % count] = i;
  return values[values[count / 2]];
}

static void* use_stack(void* number) {
  const int value = (long)number + 1;
  long sum = descend(50, value) + descend(300, value) + descend(10, value);
  if (value % 4 == 0) sum += descend(6000, value);
  if (value % 4 == 1) sum += use_frame(value);
  if (value % 4 == 2) sum += use_array(value << 18, value);
  if (value % 4 == 3) sum += use_array_in_leaf(value * 30001);
  return (void*)(sum + descend(1000, value));
}

static void* use_little(void* number) { return (void*)descend(3, (long)number); }

static void* use_much(void* unused) { return (void*)use_array(20 << 20, 3); }

static void* use_files(void* number) {
  FILE* const file = fopen("/dev/null", "w");
  const long size = fprintf(file, "%ld %f", (long)number, 0.5);
  usleep(1000);
  return (void*)(size + fclose(file));
}

static long run_with_stack(void* (*function)(void*), size_t size) {
  pthread_attr_t attributes;
  pthread_t thread;
  pthread_attr_init(&attributes);
  pthread_attr_setstacksize(&attributes, size);
  pthread_create(&thread, &attributes, function, NULL);
  return join(thread);
}

int main(int count, char** arguments) {
  SCENE("growth") SHOW(run_team(use_stack, 8));
  SCENE("small stack") SHOW(run_with_stack(use_little, 16384));
  SCENE("large stack") SHOW(run_with_stack(use_much, 64 << 20));
  SCENE("many threads with files") SHOW(run_team(use_files, 400));
}
