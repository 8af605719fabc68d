// SPDX-License-Identifier: Apache-2.0
// The standard mutexes and locks, with the annotations that Clang's -Wthread-safety checks.
//
// Clang checks a lambda apart from the function around it, and does not check constructors or
// destructors. It counts a call of a member's method as a read, even if the method is not const.
#pragma once

#include <mutex>
#include <shared_mutex>

#ifdef __clang__
#define VCP_THREAD_SAFETY(...) __attribute__((__VA_ARGS__))
#else
#define VCP_THREAD_SAFETY(...)
#endif

/// Marks a member that may be used only while the mutex is held.
#define VCP_GUARDED_BY(mutex) VCP_THREAD_SAFETY(guarded_by(mutex))

/// Marks a function whose caller must hold the mutex exclusively, or at least shared.
#define VCP_REQUIRES(mutex) VCP_THREAD_SAFETY(requires_capability(mutex))
#define VCP_REQUIRES_SHARED(mutex) VCP_THREAD_SAFETY(requires_shared_capability(mutex))

/// Marks a function that checks at run time that the mutex is held, where Clang cannot see it.
#define VCP_ASSERTS_HELD(mutex) VCP_THREAD_SAFETY(assert_capability(mutex))

namespace vcp {

class VCP_THREAD_SAFETY(capability("mutex")) Mutex : public std::mutex {
 public:
  using Standard = std::mutex;
};

class VCP_THREAD_SAFETY(capability("mutex")) SharedMutex : public std::shared_mutex {
 public:
  using Standard = std::shared_mutex;
};

/// Holds a Mutex or a SharedMutex exclusively. Condition variables accept it.
template <class AnyMutex>
class VCP_THREAD_SAFETY(scoped_lockable) MutexLock
    : public std::unique_lock<typename AnyMutex::Standard> {
  using Lock = std::unique_lock<typename AnyMutex::Standard>;

 public:
  explicit MutexLock(AnyMutex& mutex) VCP_THREAD_SAFETY(acquire_capability(mutex)) : Lock(mutex) {}
  ~MutexLock() VCP_THREAD_SAFETY(release_capability()) = default;

  void lock() VCP_THREAD_SAFETY(acquire_capability()) { Lock::lock(); }
  void unlock() VCP_THREAD_SAFETY(release_capability()) { Lock::unlock(); }
};

/// Holds a SharedMutex for reading.
class VCP_THREAD_SAFETY(scoped_lockable) SharedLock {
 public:
  explicit SharedLock(SharedMutex& mutex) VCP_THREAD_SAFETY(acquire_shared_capability(mutex))
      : lock_(mutex) {}
  ~SharedLock() VCP_THREAD_SAFETY(release_capability()) = default;

  void unlock() VCP_THREAD_SAFETY(release_capability()) { lock_.unlock(); }

 private:
  std::shared_lock<SharedMutex> lock_;
};

}  // namespace vcp
