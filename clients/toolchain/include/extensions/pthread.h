// SPDX-License-Identifier: Apache-2.0
enum {
  PTHREAD_MUTEX_TIMED_NP = PTHREAD_MUTEX_NORMAL,
  PTHREAD_MUTEX_ADAPTIVE_NP = PTHREAD_MUTEX_NORMAL,
  PTHREAD_MUTEX_RECURSIVE_NP = PTHREAD_MUTEX_RECURSIVE,
  PTHREAD_MUTEX_ERRORCHECK_NP = PTHREAD_MUTEX_ERRORCHECK
};

#ifdef _GNU_SOURCE
// The first word of musl's mutex is its type.
#define PTHREAD_RECURSIVE_MUTEX_INITIALIZER_NP \
  {                                            \
    {                                          \
      {                                        \
        PTHREAD_MUTEX_RECURSIVE                \
      }                                        \
    }                                          \
  }
#endif

#if defined __cplusplus && defined __EXCEPTIONS
// As with glibc, a handler takes its turn among the destructors, and also runs for an exception.
struct __pthread_cleanup_class {
  void (*__function)(void*);
  void* __argument;
  ~__pthread_cleanup_class() {
    if (__function) __function(__argument);
  }
};
#undef pthread_cleanup_push
#undef pthread_cleanup_pop
#define pthread_cleanup_push(function, argument) \
  do {                                           \
    __pthread_cleanup_class __cleanup = {function, argument};
#define pthread_cleanup_pop(runs)        \
  if (!(runs)) __cleanup.__function = 0; \
  }                                      \
  while (0)
#endif
