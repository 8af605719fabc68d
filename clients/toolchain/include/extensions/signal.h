// SPDX-License-Identifier: Apache-2.0
typedef void (*__sighandler_t)(int);

#define SIGCLD SIGCHLD
#ifdef _GNU_SOURCE
#include <unistd.h>
#endif
