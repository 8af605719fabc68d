// SPDX-License-Identifier: Apache-2.0
// Each of these programs runs the scene that its argument names.
#pragma once
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#define SCENE(name) if (strcmp(arguments[1], name) == 0)
#define SHOW(value) printf("%s = %ld\n", #value, (long)(value))

static inline pthread_t start(void* (*function)(void*), long argument) {
  pthread_t thread;
  pthread_create(&thread, NULL, function, (void*)argument);
  return thread;
}

static inline long join(pthread_t thread) {
  void* result;
  pthread_join(thread, &result);
  return (long)result;
}

/// Runs a team whose members get their numbers, and returns the sum of their results.
static inline long run_team(void* (*function)(void*), int size) {
  pthread_t members[1000];
  long sum = 0;
  for (int i = 0; i < size; ++i) members[i] = start(function, i);
  for (int i = 0; i < size; ++i) sum += join(members[i]);
  return sum;
}
