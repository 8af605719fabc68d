// SPDX-License-Identifier: Apache-2.0
#include <signal.h>
#include <sys/types.h>

#ifndef HZ
#define HZ 100
#endif
#define EXEC_PAGESIZE 4096
