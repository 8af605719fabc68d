// SPDX-License-Identifier: Apache-2.0
// Runs a program's main in a thread, which pauses whenever a function begins. The program
// must be built with -finstrument-function-entry-bare and -Wl,--wrap=__vcp_main.
#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>

int __real___vcp_main(int count, char** arguments, char** environment);

/// Some programs make millions of calls, so pauses become rarer after this many.
enum { EVERY_CALL = 20000 };

static int saved_count;
static char **saved_arguments, **saved_environment;
static sem_t has_paused, may_continue;
static __thread long calls = -1;
long forced_pauses;

void __cyg_profile_func_enter_bare(void) {
  if (calls < 0 || (++calls > EVERY_CALL && calls % 997 != 0)) return;
  const long own_calls = calls;
  calls = -1;
  sem_post(&has_paused);
  sem_wait(&may_continue);
  calls = own_calls;
}

static void* run_main(void* unused) {
  calls = 0;
  exit(__real___vcp_main(saved_count, saved_arguments, saved_environment));
}

int __wrap___vcp_main(int count, char** arguments, char** environment) {
  pthread_t thread;
  saved_count = count, saved_arguments = arguments, saved_environment = environment;
  sem_init(&has_paused, 0, 0);
  sem_init(&may_continue, 0, 0);
  pthread_create(&thread, NULL, run_main, NULL);
  for (;; ++forced_pauses, sem_post(&may_continue)) sem_wait(&has_paused);
}
