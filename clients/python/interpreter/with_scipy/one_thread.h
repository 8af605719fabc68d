// SPDX-License-Identifier: Apache-2.0
// Adds what HiGHS and scipy.stats.qmc use of C++'s threads, which our C++ library leaves out.
#ifndef VCP_ONE_THREAD_H
#define VCP_ONE_THREAD_H

#include <exception>
#include <mutex>

namespace std {

struct mutex {
  void lock() {}
  void unlock() {}
};

template <class Mutex>
struct unique_lock {
  explicit unique_lock(Mutex&) {}
};

struct condition_variable {
  void notify_one() {}
  void wait(unique_lock<mutex>&) { terminate(); }  // No other thread could end the wait.
};

/// A thread that has done all its work when its constructor returns.
struct thread {
  thread() = default;
  template <class Function, class First, class... Others>
  thread(Function function, First first, Others... others) {
    function(first, others...);
  }
  void join() {}
  void detach() {}
  static unsigned hardware_concurrency() { return 1; }
};

namespace this_thread {
inline void yield() {}
}  // namespace this_thread

}  // namespace std

#endif
