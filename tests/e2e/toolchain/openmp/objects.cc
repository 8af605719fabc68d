// SPDX-License-Identifier: Apache-2.0
// OpenMP together with C++'s exceptions, destructors and thread-local objects.
// All teams have one size, since GCC ends the spare threads of a smaller one at no fixed time.
#include <omp.h>

#include <cstdio>
#include <vector>

struct Counter {
  ~Counter() { std::printf("destroyed at %d\n", value); }
  int value = omp_get_thread_num();
};

thread_local Counter counter;
thread_local std::vector<int> lists[2] = {{1}, {2, 3}};
extern std::vector<int> copied;
#pragma omp threadprivate(copied)
std::vector<int> copied;

#pragma omp declare reduction( \
        join : std::vector<int> : omp_out.resize(omp_out.size() + omp_in.size()))

static void fail(int code) { throw code; }

static int catch_inside() {
  int sum = 0;
#pragma omp parallel for num_threads(3)
  for (int i = 0; i < 9; ++i) {
    try {
      fail(i);
    } catch (int code) {
#pragma omp critical
      sum += code * omp_get_thread_num();
#pragma omp flush
    }
#pragma omp critical
    try {
      fail(100);
    } catch (int code) {
      sum += code;
    }
  }
  return sum;
}

static int begin_in_handler() {
  int sum = 0;
  try {
    fail(2);
  } catch (int code) {
#pragma omp parallel num_threads(3) reduction(+ : sum)
    sum += code;
#pragma omp task shared(sum)
    ++sum;
#pragma omp taskwait
  }
  return sum;
}

static int draw(int& state) { return state = state * 7 % 101; }
static int weigh(const int& a, int b, const int& c, int d) { return a + 3 * b + 5 * c + 7 * d; }

static int pass_shared_arguments() {
  int state = 1, first = 2, second = 3, sum = 0;
#pragma omp parallel num_threads(3)
#pragma omp critical
  sum += weigh(first, draw(state), second, draw(state));
  return sum;
}

int main() {
  std::vector<int> joined, start{1, 2};
  // GCC would construct a thread's object only after it has copied into it.
#pragma omp parallel num_threads(3)
  copied.clear();
  copied = {4};
  for (int round = 0; round < 2; ++round) {
#pragma omp parallel num_threads(3) firstprivate(start) copyin(copied) reduction(join : joined)
    {
      start.push_back(++counter.value);
      lists[1].push_back(0);
      joined.resize(start.size() + lists[1].size() * start.back() + copied[0]++);
    }
  }
  std::printf("%d\n", pass_shared_arguments());
  std::printf("%zu %d %d\n", joined.size(), catch_inside(), begin_in_handler());
}
