// SPDX-License-Identifier: Apache-2.0
// Regions whose threads wait for each other, and whose results suit a team of any size.
#include <omp.h>
#include <stdio.h>

static int cells[12];

static void steps(void) {
  const int threads = omp_get_max_threads();
#pragma omp parallel
  for (int step = 0; step < 3; ++step) {
    for (int i = omp_get_thread_num(); i < 12; i += threads) cells[(i + step) % 12] += i;
#pragma omp barrier
  }
}

static void spins_on_atomic(void) {
  int arrived = 0;
#pragma omp parallel num_threads(2)
  {
#pragma omp atomic
    ++arrived;
    for (int seen = 0, rounds = 0; seen < omp_get_num_threads(); ++rounds) {
#pragma omp atomic read
      seen = arrived;
    }
  }
}

static int add(int* total, int amount) {
#pragma omp critical
  amount = *total += amount;
  return amount;
}

static void spins_in_call(void) {
  int arrived = 0;
#pragma omp parallel num_threads(2)
  {
    int seen = add(&arrived, 1);
    while (seen < omp_get_num_threads()) seen = add(&arrived, 0);
  }
}

static void spins_on_iteration(void) {
  volatile int turn = 0;
#pragma omp parallel for num_threads(2) schedule(static, 1)
  for (int i = 0; i < 4; ++i) {
    while (turn != i) continue;
    turn = i + 1;
  }
}

static void wavefront(void) {
#pragma omp parallel for num_threads(3) ordered(1) schedule(static, 1)
  for (int i = 1; i < 12; ++i) {
#pragma omp ordered depend(sink : i - 1)
    cells[i] += cells[i - 1];
#pragma omp ordered depend(source)
  }
}

static void large_frames(void) {
#pragma omp parallel num_threads(16)
  {
    char text[1 << 20];
    snprintf(text, sizeof text, "%d", cells[11]);
#pragma omp barrier
#pragma omp master
    puts(text);
  }
}

static void alternates(void) {
#pragma omp parallel for num_threads(3) ordered schedule(static, 2)
  for (int i = 0; i < 12; ++i) {
#pragma omp ordered
    printf("%d\n", cells[i]);
  }
}

int main(void) {
  omp_set_num_threads(4);
  steps();
  spins_on_atomic();
  spins_in_call();
  spins_on_iteration();
  wavefront();
  large_frames();
  alternates();
}
