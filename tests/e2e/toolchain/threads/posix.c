// SPDX-License-Identifier: Apache-2.0
// POSIX threads that wait for each other. No output depends on their order.
#define _GNU_SOURCE
#include <errno.h>
#include <immintrin.h>
#include <semaphore.h>
#include <setjmp.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <threads.h>
#include <unistd.h>

#include "scenes.h"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static pthread_rwlock_t shared = PTHREAD_RWLOCK_INITIALIZER;
static pthread_barrier_t barrier;
static pthread_spinlock_t spin_lock;
static pthread_once_t once = PTHREAD_ONCE_INIT;
static sem_t semaphore;
static long total, queued;
static __thread long own = 7;
static atomic_int turn;
static volatile int flag;

static struct timespec after(long milliseconds) {
  struct timespec time;
  clock_gettime(CLOCK_REALTIME, &time);
  const long nanoseconds = time.tv_nsec + milliseconds * 1000000;
  return (struct timespec){time.tv_sec + nanoseconds / 1000000000, nanoseconds % 1000000000};
}

static void* use_queue(void* number) {
  const long step = (long)number % 2 ? 1 : -1;
  for (int i = 0; i < 500; ++i) {
    pthread_mutex_lock(&lock);
    while (queued + step < 0 || queued + step > 3) pthread_cond_wait(&changed, &lock);
    queued += step;
    total += own++;
    pthread_cond_broadcast(&changed);
    pthread_mutex_unlock(&lock);
  }
  return (void*)own;
}

static void* meet(void* number) {
  __m128d values = _mm_set_pd((long)number, 0.5);
  float single = (long)number / 3.0f;
  long serial = 0;
  for (int round = 0; round < 3; ++round) {
    errno = (long)number;
    serial += pthread_barrier_wait(&barrier) != 0;
    values = _mm_add_pd(values, _mm_set1_pd(errno + (single *= 2)));
  }
  return (void*)(serial + (long)(values[0] * values[1]));
}

static void* read_and_write(void* number) {
  const int writes = (long)number % 3 == 0;
  (writes ? pthread_rwlock_wrlock : pthread_rwlock_rdlock)(&shared);
  const long before = total;
  usleep(1000);
  const long is_unchanged = total == before;
  if (writes) ++total;
  pthread_rwlock_unlock(&shared);
  return (void*)is_unchanged;
}

static void* time_out(void* unused) {
  const struct timespec soon = after(20), late = after(60000);
  SHOW(sem_timedwait(&semaphore, &soon) ? errno : 0);
  SHOW(pthread_mutex_timedlock(&lock, &soon));
  turn = 1;
  SHOW(sem_timedwait(&semaphore, &late));
  return NULL;
}

static void* sleep_and_print(void* number) {
  usleep(150000 * (3 - (long)number));
  SHOW(number);
  return NULL;
}

/// The two threads pass the turn back and forth, and spin for it in each of these ways.
static void* spin(void* number) {
  const int me = (long)number;
  for (int round = 0; round < 8 * 3; ++round) {
    int mine = 0;
    while (!mine) {
      int expected = me;
      switch (round % 8) {
        case 0:
          mine = turn == me;
          break;
        case 1:
          mine = flag == me && turn == me;
          break;
        case 2:
          mine = atomic_compare_exchange_weak(&turn, &expected, me);
          break;
        case 3:
          mine = atomic_fetch_add(&turn, 0) == me;
          break;
        case 4:
          pthread_mutex_lock(&lock), mine = queued == me, pthread_mutex_unlock(&lock);
          break;
        case 5:
          if (!pthread_mutex_trylock(&lock)) mine = queued == me, pthread_mutex_unlock(&lock);
          break;
        case 6:
          pthread_spin_lock(&spin_lock), mine = queued == me, pthread_spin_unlock(&spin_lock);
          break;
        case 7:
          sched_yield(), mine = turn == me;
          break;
      }
    }
    pthread_mutex_lock(&lock);
    pthread_spin_lock(&spin_lock);
    total = total * 3 % 1000003 + me;
    turn = flag = queued = !me;
    pthread_spin_unlock(&spin_lock);
    pthread_mutex_unlock(&lock);
  }
  return NULL;
}

/// Its array is below the stack pointer, since it calls nothing.
__attribute__((noinline)) static long spin_in_leaf(long seed) {
  long values[8];
  for (int i = 0; i < 8; ++i) values[i] = seed * i;
  while (!flag) values[seed & 7] |= 1;
  return values[flag + 1] + values[flag + 5];
}
static void* call_leaf(void* seed) { return (void*)spin_in_leaf((long)seed + 8); }
static void* raise_flag_later(void* unused) { return sleep(1), flag = 1, NULL; }

static void* hog_lock(void* unused) {
  for (int is_done = 0; !is_done; pthread_mutex_unlock(&lock)) {
    pthread_mutex_lock(&lock);
    is_done = total;
    usleep(10);
  }
  return NULL;
}

static void initialise(void) { usleep(1000), ++total; }
static void* use_once(void* unused) { return pthread_once(&once, initialise), (void*)total; }

static void* print_under_lock(void* unused) {
  flockfile(stdout);
  printf("one ");
  usleep(1000);
  printf("line\n");
  funlockfile(stdout);
  return NULL;
}

static void* jump_after_waiting(void* number) {
  jmp_buf back;
  volatile int jumps = 0;
  setjmp(back);
  pthread_barrier_wait(&barrier);
  if (++jumps < 4) longjmp(back, 1);
  pthread_exit((void*)(jumps + (long)number));
}

static int compare_slowly(const void* a, const void* b) {
  usleep(1);
  return *(const int*)a - *(const int*)b;
}
static void* sort_slowly(void* number) {
  int values[50];
  for (int i = 0; i < 50; ++i) values[i] = (i * 37 + (long)number) % 50;
  qsort(values, 50, sizeof *values, compare_slowly);
  return (void*)(long)(values[3] * values[40]);
}

static void* post_late(void* unused) { return usleep(100), sem_post(&semaphore), NULL; }
static void* print_last(void* unused) { return usleep(1000), puts("The last thread ends."), NULL; }
static void* exit_before_abort(void* unused) {
  usleep(1), puts("It ends."), pthread_exit(0), abort();
}
static void* wait_forever(void* unused) { return sem_wait(&semaphore), NULL; }
static int add_in_c11(void* amount) {
  return thrd_yield(), thrd_sleep(&(struct timespec){0, 9}, NULL), (long)amount;
}

static void handle(int number) { own = number; }
static void* take_signals(void* unused) {
  sigset_t wanted;
  int number;
  sigemptyset(&wanted);
  sigaddset(&wanted, SIGUSR1);
  sigwait(&wanted, &number);
  SHOW(number);
  SHOW(sleep(100) > 90);
  return (void*)own;
}

int main(int count, char** arguments) {
  sem_init(&semaphore, 0, 0);
  pthread_spin_init(&spin_lock, 0);
  SCENE("queue") SHOW(run_team(use_queue, 6)), SHOW(total + own);
  SCENE("barrier") pthread_barrier_init(&barrier, NULL, 1000), SHOW(run_team(meet, 1000));
  SCENE("readers") SHOW(run_team(read_and_write, 9)), SHOW(total);
  SCENE("sleeps") run_team(sleep_and_print, 3);
  SCENE("spins") run_team(spin, 2), SHOW(total);
  SCENE("once") SHOW(run_team(use_once, 4));
  SCENE("file lock") run_team(print_under_lock, 4);
  SCENE("longjmp") pthread_barrier_init(&barrier, NULL, 3), SHOW(run_team(jump_after_waiting, 3));
  SCENE("callback") SHOW(run_team(sort_slowly, 3));
  SCENE("leaf") start(raise_flag_later, 0), SHOW(run_team(call_leaf, 2));
  SCENE("left waiting") start(wait_forever, 0), usleep(1000), puts("The main thread ends.");
  SCENE("unreached abort") run_team(exit_before_abort, 2);
  SCENE("main exits") start(print_last, 0), pthread_exit(NULL);
  SCENE("timeouts") {
    pthread_mutex_lock(&lock);
    const pthread_t thread = start(time_out, 0);
    while (!turn) usleep(1000);
    sem_post(&semaphore);
    join(thread);
  }
  SCENE("hog") {
    const pthread_t thread = start(hog_lock, 0);
    usleep(1000);
    pthread_mutex_lock(&lock);
    SHOW(++total);
    pthread_mutex_unlock(&lock);
    join(thread);
  }
  SCENE("detached") {
    for (int i = 0; i < 3000; ++i)
      pthread_detach(start(post_late, 0)), total += !sem_wait(&semaphore);
    SHOW(total);
  }
  SCENE("c11") {
    thrd_t thread;
    int result;
    thrd_create(&thread, add_in_c11, (void*)5);
    thrd_join(thread, &result);
    SHOW(result);
  }
  SCENE("signals") {
    sigset_t blocked;
    char name[16];
    sigemptyset(&blocked);
    sigaddset(&blocked, SIGUSR1);
    pthread_sigmask(SIG_BLOCK, &blocked, NULL);
    signal(SIGUSR2, handle);
    const pthread_t thread = start(take_signals, 0);
    pthread_setname_np(thread, "listener");
    pthread_getname_np(thread, name, sizeof name);
    kill(getpid(), SIGUSR1);
    usleep(300000);
    pthread_kill(thread, SIGUSR2);
    const long seen = join(thread);
    printf("%s saw %ld, and the main thread %ld.\n", name, seen, own);
  }
}
