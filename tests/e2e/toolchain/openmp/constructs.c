// SPDX-License-Identifier: Apache-2.0
// Prints results of OpenMP's constructs that depend on the team's size, but not on timing.
#include <complex.h>
#include <omp.h>
#include <stdio.h>

#define SHOW(value) printf("%s: %s = %ld\n", __func__, #value, (long)(value))
#define ME omp_get_thread_num()

static int seed = 5;
#pragma omp threadprivate(seed)

static void private_variables(void) {
  int sum = 0, start = 100, *places[3];
  double half = 0.5;
  seed = 7;
#pragma omp parallel num_threads(3) firstprivate(start, half) copyin(seed) reduction(+ : sum)
  {
    sum += (start += ME) * (half *= 4) + (seed += ME + 1);
    places[ME] = &seed;
  }
  SHOW(sum + start);
  SHOW(*places[0] * 10000 + *places[1] * 100 + *places[2]);
#pragma omp parallel num_threads(3) reduction(+ : sum)
  sum += seed * ME;
  SHOW(sum);
#pragma omp parallel for linear(start : 2) reduction(+ : sum)
  for (int i = 0; i < 10; ++i) sum += (start += 2) * ME;
  SHOW(sum + start);
}

static void one_barrier(void) {
  int parts[4], sum = 0, value;
#pragma omp parallel num_threads(4) reduction(+ : sum)
  {
    parts[ME] = ME * ME;
#pragma omp barrier
    sum += parts[(ME + 1) % 4] * ME;
  }
  SHOW(sum);
#pragma omp parallel num_threads(4) private(value) reduction(+ : sum)
  {
#pragma omp single copyprivate(value)
    value = omp_get_num_threads();
    sum += value++ * ME;
  }
  SHOW(sum);
}

#pragma omp declare reduction(add:int : omp_out += omp_in) initializer(omp_priv = omp_orig)

static void reduction_from_original(void) {
  int sum = 0;
#pragma omp parallel for num_threads(4) reduction(add : sum)
  for (int i = 0; i < 20; ++i) sum += i * ME + 1;
  SHOW(sum);
}

static void exclusion(void) {
  int counts[6] = {0}, last = 0;
  long double wide = 0;
  double complex point = 0;
  omp_lock_t lock;
  omp_nest_lock_t nest;
  omp_init_lock(&lock);
  omp_init_nest_lock(&nest);
#pragma omp parallel reduction(+ : point)
  {
    point += I * ME;
#pragma omp atomic
    wide += 2;
#pragma omp critical(name)
    counts[0] += ME;
    omp_set_lock(&lock);
    counts[1] += 1 + omp_test_lock(&lock);
    omp_unset_lock(&lock);
    omp_set_nest_lock(&nest);
    counts[2] += omp_test_nest_lock(&nest);
    omp_unset_nest_lock(&nest);
    omp_unset_nest_lock(&nest);
#pragma omp master
    ++counts[3];
#pragma omp single nowait
    ++counts[4];
#pragma omp sections lastprivate(last)
    {
      last = ++counts[5];
#pragma omp section
      last = 9;
    }
  }
  for (int i = 0; i < 6; ++i) SHOW(counts[i]);
  SHOW(wide * 100 + cimag(point) + last);
}

static int descend(int depth) {
  int below = 0;
  if (depth == 0) return 0;
#pragma omp task shared(below)
  below = descend(depth - 1);
#pragma omp taskwait
  return below + 1;
}

static void tasks(void) {
  int value = 1, copy = 1, sum = 0, last = 0;
#pragma omp parallel
#pragma omp single
  {
#pragma omp task depend(out : value) firstprivate(copy) untied
    {
      value += ++copy;
#pragma omp taskyield
      value *= 3;
    }
#pragma omp task depend(inout : value) final(1) if (0)
    value = value * 10 + omp_in_final();
#pragma omp taskloop grainsize(4) firstprivate(copy) lastprivate(last) reduction(+ : sum)
    for (int i = 30; i > 0; i -= 2) sum += (last = i) * ++copy;
  }
  SHOW(value * 100 + copy * 10 + last);
  SHOW(sum);
  SHOW(descend(12000));
}

static void nesting(int levels) {
  int sum = 0;
  if (levels) omp_set_max_active_levels(levels);
#pragma omp parallel num_threads(2) reduction(+ : sum) if (levels < 3)
#pragma omp parallel reduction(+ : sum)
  sum += ME + 10 * omp_get_ancestor_thread_num(1) + 100 * omp_get_active_level() +
         1000 * omp_get_team_size(omp_get_level()) + 10000 * omp_in_parallel();
  SHOW(sum);
}

static void vectors_and_devices(void) {
  int sum = 0, bins[3] = {0};
#pragma omp parallel for simd collapse(2) reduction(+ : bins[ : 3])
  for (int i = 0; i < 9; ++i)
    for (int j = 0; j < 7; ++j) bins[j % 3] += i;
  int* const middle = bins + 1;
#pragma omp parallel for reduction(+ : middle[-1 : 2], bins[2 : 1])
  for (int i = 0; i < 9; ++i) bins[2] += (middle[-(i % 2)] += i, 2);
  SHOW(bins[1] * 1000 + bins[2]);
#pragma omp target teams distribute parallel for reduction(+ : sum) map(tofrom : sum)
  for (int i = 0; i < 50; ++i) sum += i;
  SHOW(sum * bins[0]);
}

int main(void) {
  SHOW(_OPENMP);
  SHOW(omp_get_max_threads());
  private_variables();
  one_barrier();
  reduction_from_original();
  exclusion();
  tasks();
  vectors_and_devices();
  for (int levels = 0; levels < 4; ++levels) nesting(levels);
}
