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
