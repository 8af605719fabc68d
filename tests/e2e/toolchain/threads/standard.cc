// SPDX-License-Identifier: Apache-2.0
// C++ threads that wait for each other, also while exceptions are under way.
#include <atomic>
#include <barrier>
#include <condition_variable>
#include <future>
#include <latch>
#include <semaphore>
#include <shared_mutex>
#include <stdexcept>
#include <thread>
#include <vector>

#include "scenes.h"

using namespace std::chrono_literals;

namespace {

std::barrier meeting{3};
std::atomic<long> total;

template <class Work>
void run_threads(int count, Work work) {
  std::vector<std::jthread> threads;
  for (int i = 0; i < count; ++i) threads.emplace_back(work, i);
}

struct Waiter {
  long weight;
  ~Waiter() {
    meeting.arrive_and_wait();
    total += weight * (1 + std::uncaught_exceptions());
  }
};

void wait_in_handlers(int number) {
  try {
    try {
      const Waiter waiter{number};
      throw std::runtime_error(std::string(number + 1, 'x'));
    } catch (const std::logic_error&) {
      total = -1;
    } catch (const std::exception& error) {
      meeting.arrive_and_wait();
      try {
        throw number;
      } catch (int inner) {
        const Waiter waiter{inner * 10};
      }
      total += strlen(error.what()) * 100;
      throw;
    }
  } catch (const std::runtime_error& error) {
    meeting.arrive_and_wait();
    total += strlen(error.what()) * 1000 * number;
  }
}

void spin_in_handler(int number) {
  try {
    throw number;
  } catch (int mine) {
    while (total != 2 - mine) continue;
    SHOW(mine);
    ++total;
  }
}

int slow_constant() {
  static const int value = (std::this_thread::sleep_for(2ms), ++total);
  return value;
}

struct Farewell {
  const char* text;
  ~Farewell() { std::this_thread::sleep_for(1ms), puts(text); }
};

void* exit_early(void*) {
  thread_local Farewell second{"The thread's variable goes second."};
  const Farewell first{"The local variable goes first."};
  pthread_exit(&total);
}

void use_futures() {
  std::promise<int> input;
  auto doubled = std::async(std::launch::async, [given = input.get_future()]() mutable {
    if (given.get() == 21) throw std::range_error("The future failed.");
  });
  SHOW(doubled.wait_for(5ms) == std::future_status::timeout);
  input.set_value(21);
  while (doubled.wait_for(0s) != std::future_status::ready) continue;
  try {
    doubled.get();
  } catch (const std::range_error& error) {
    puts(error.what());
  }
}

void use_newer_tools() {
  std::latch started{4};
  std::counting_semaphore<2> places{2};
  std::shared_mutex lock;
  run_threads(4, [&](int number) {
    started.arrive_and_wait();
    places.acquire();
    std::shared_lock{lock}, std::this_thread::sleep_for(1ms);
    places.release();
    for (long seen; (seen = total) != 3 - number;) total.wait(seen);
    SHOW(number);
    ++total;
    total.notify_all();
  });
  std::mutex plain;
  std::condition_variable_any never;
  std::jthread stopped{[&](std::stop_token stop) {
    std::unique_lock held{plain};
    SHOW(never.wait_for(held, stop, 1h, [] { return false; }));
  }};
  std::this_thread::sleep_for(1ms);
}

}  // namespace

int main(int, char** arguments) {
  SCENE("handlers") run_threads(3, wait_in_handlers), SHOW(total);
  SCENE("spin in handler") run_threads(3, spin_in_handler);
  SCENE("static") run_threads(3, [](int) { SHOW(slow_constant()); });
  SCENE("exit") SHOW(join(start(exit_early, 0)) == (long)&total);
  SCENE("futures") use_futures();
  SCENE("C++20") use_newer_tools();
}
