// SPDX-License-Identifier: Apache-2.0
// Shows the order of threads that could always run one after another.
#include <sched.h>
#include <stdatomic.h>
#include <unistd.h>

#include "scenes.h"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_barrier_t barrier;
static atomic_long next;

static void* take_items(void* number) {
  long taken = 0;
  for (; next++ < 1000000; ++taken) pthread_mutex_lock(&lock), pthread_mutex_unlock(&lock);
  return (void*)(long)printf("%ld:%ld ", (long)number, taken);
}

static void* meet(void* number) {
  printf("<%ld", (long)number);
  pthread_barrier_wait(&barrier);
  return (void*)(long)printf("%ld>", (long)number);
}

static void* be_polite(void* number) {
  for (int i = 0; i < 3; ++i) printf("%c%d", 'a' + (int)(long)number, i), sched_yield();
  return NULL;
}

static void* branch(void* depth) {
  if ((long)depth > 0) {
    const pthread_t left = start(branch, (long)depth - 1), right = start(branch, (long)depth - 2);
    join(right), join(left);
  }
  return (void*)(long)printf("%ld,", (long)depth);
}

int main(void) {
  run_team(take_items, 3);
  pthread_barrier_init(&barrier, NULL, 4);
  run_team(meet, 4);
  run_team(be_polite, 3);
  join(start(branch, 3));
  pthread_detach(start(be_polite, 3)), pthread_detach(start(be_polite, 4));
  usleep(1);
}
