// SPDX-License-Identifier: Apache-2.0
// Each of glibc's headers defines these.
#pragma once
#include_next <features.h>
#include <sys/cdefs.h>

#if defined _GNU_SOURCE || defined _BSD_SOURCE
#define __VCP_DEFAULT_SOURCE 1
#endif

#define __WORDSIZE 64
typedef int (*__compar_fn_t)(const void*, const void*);
typedef signed char __int8_t;
typedef unsigned char __uint8_t;
typedef short __int16_t;
typedef unsigned short __uint16_t;
typedef int __int32_t;
typedef unsigned __uint32_t;
typedef long __int64_t;
typedef unsigned long __uint64_t;
typedef int __pid_t;
typedef unsigned __uid_t, __gid_t, __mode_t;
typedef long __off_t, __off64_t, __ssize_t, __time_t, __clock_t, __suseconds_t;
