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
  const auto print = [](void* text) { puts((char*)text); };
  pthread_key_t key;
  pthread_key_create(&key, print);
  pthread_setspecific(key, "The key goes last.");
  thread_local Farewell third{"The thread's variable goes third."};
  pthread_cleanup_push(print, (void*)"The handler goes second.");
  const Farewell first{"The local variable goes first."};
  pthread_exit(&total);
  pthread_cleanup_pop(false);
}

void end_main_thread(bool with_pthread_exit) {
  const Farewell local{"The local variable goes first."};
  if (with_pthread_exit) pthread_exit(nullptr);
  thread_local Farewell own{"The thread's variable goes before the static one."};
  static Farewell shared{"The static variable goes last."};
}

void call_once_and_fail() {
  std::once_flag flag;
  int attempts = 0;
  run_threads(5, [&](int) {
    try {
      std::call_once(flag, [&] {
        // A promise uses std::call_once too.
        std::async(std::launch::async, [] { std::this_thread::sleep_for(1ms); }).get();
        if (++attempts < 3) throw attempts;
      });
    } catch (int) {
      ++total;
    }
  });
  SHOW(attempts * 10 + total);
}

struct Pool {
  [[gnu::noinline]] static void terminate(int) { meeting.arrive_and_wait(), ++total; }
};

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
  SCENE("main returns") end_main_thread(false);
  SCENE("main exits") end_main_thread(true);
  SCENE("call_once") call_once_and_fail();
  SCENE("a name like the library's") run_threads(3, Pool::terminate), SHOW(total);
  SCENE("futures") use_futures();
  SCENE("C++20") use_newer_tools();
}
