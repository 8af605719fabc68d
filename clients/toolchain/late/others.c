// SPDX-License-Identifier: Apache-2.0
// The remaining functions that the headers declare. Probes are linked without this folder, so a
// project that has a substitute for one of them keeps using that.
#include <fenv.h>
#include <mqueue.h>
#include <pthread.h>
#include <shadow.h>
#include <stdio.h>
#include <string.h>
#include <ucontext.h>

#include "../linux/trap.h"

int __flt_rounds(void) { return 1; }  // FLT_ROUNDS says "to nearest".

// These only save and restore flags, which ../glibc/fenv.c lets nobody read.
int fegetexceptflag(fexcept_t* saved, int flags) { return *saved = 0; }
int fesetexceptflag(const fexcept_t* saved, int flags) { return 0; }

struct spwd* sgetspent(const char* text) {
  char line[strlen(text) + 1];  // musl's parser needs the end of the line.
  *(char*)mempcpy(line, text, sizeof line - 1) = '\n';
  FILE* stream = fmemopen(line, sizeof line, "r");
  if (!stream) return NULL;
  struct spwd* entry = fgetspent(stream);
  fclose(stream);
  return entry;
}

#define TRAPS(result, name, ...) \
  result name(__VA_ARGS__) { UNSUPPORTED(#name); }

TRAPS(int, getcontext, ucontext_t*)
TRAPS(int, setcontext, const ucontext_t*)
TRAPS(int, swapcontext, ucontext_t*, const ucontext_t*)
TRAPS(void, makecontext, ucontext_t*, void (*)(), int, ...)

TRAPS(mqd_t, mq_open, const char*, int, ...)
TRAPS(int, mq_close, mqd_t)
TRAPS(int, mq_unlink, const char*)
TRAPS(int, mq_getattr, mqd_t, struct mq_attr*)
TRAPS(int, mq_setattr, mqd_t, const struct mq_attr*, struct mq_attr*)
TRAPS(int, mq_notify, mqd_t, const struct sigevent*)
TRAPS(int, mq_send, mqd_t, const char*, size_t, unsigned)
TRAPS(int, mq_timedsend, mqd_t, const char*, size_t, unsigned, const struct timespec*)
TRAPS(ssize_t, mq_receive, mqd_t, char*, size_t, unsigned*)
TRAPS(ssize_t, mq_timedreceive, mqd_t, char*, size_t, unsigned*, const struct timespec*)

TRAPS(int, pthread_mutexattr_getprioceiling, const pthread_mutexattr_t*, int*)
TRAPS(int, pthread_mutexattr_setprioceiling, pthread_mutexattr_t*, int)
