// SPDX-License-Identifier: Apache-2.0
// Threads that race. Natively each run prints another number; here every machine must agree.
#include <atomic>
#include <cstdio>
#include <future>
#include <thread>
#include <vector>

namespace {

std::atomic<unsigned long> trace;

void race(unsigned number) {
  for (int round = 0; round < 200; ++round) {
    try {
      for (int i = 0; i < 5000; ++i) trace = trace * 31 + number;
      if (round % 8 == 0) throw round;
    } catch (int thrown) {
      std::this_thread::sleep_for(std::chrono::microseconds(trace % 50));
      trace += thrown;
    }
  }
}

}  // namespace

int main() {
  std::vector<std::future<void>> racers;
  for (unsigned number = 1; number <= 4; ++number)
    racers.push_back(std::async(std::launch::async, race, number));
  racers.clear();
  printf("%lu\n", trace.load());
}
