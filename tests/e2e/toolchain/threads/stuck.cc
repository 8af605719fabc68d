// SPDX-License-Identifier: Apache-2.0
// Programs that would hang or crash on Linux.
#include <semaphore.h>
#include <unistd.h>

#include "scenes.h"

namespace {

pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
pthread_cond_t never = PTHREAD_COND_INITIALIZER;
sem_t empty;
int ends[2];
char* volatile escaped;

void* wait_in_own_way(void* number) {
  pthread_mutex_t own = PTHREAD_MUTEX_INITIALIZER;
  if ((long)number == 0) pthread_setname_np(pthread_self(), "reader"), pthread_mutex_lock(&lock);
  if ((long)number == 1) pthread_mutex_lock(&own), pthread_cond_wait(&never, &own);
  if ((long)number == 2) sem_wait(&empty);
  return (void*)read(ends[0], ends, 1);
}

void* recurse(void* depth) {
  char frame[3000];
  escaped = frame;
  return (char*)recurse(depth) + *escaped;
}

void* use_array(void* size) {
  char frame[(long)size];
  return memset(escaped = frame, 1, (long)size), (void*)(long)puts(frame);
}

void* tick(void*) {
  for (;;) sleep(1);
}

}  // namespace

int main(int, char** arguments) {
  pipe(ends);
  sem_init(&empty, 0, 0);
  pthread_mutex_lock(&lock);
  SCENE("deadlock") run_team(wait_in_own_way, 4);
  SCENE("alone") pthread_mutex_lock(&lock);
  SCENE("ticking") start(tick, 0), sem_wait(&empty);
  SCENE("recursion") join(start(recurse, 0));
  SCENE("array") join(start(use_array, 9 << 20));
  SCENE("exception") try {
    join(start([](void*) -> void* { throw 5; }, 0));
  } catch (int) {
  }
}
