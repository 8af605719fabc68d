// SPDX-License-Identifier: Apache-2.0
// Each of glibc's headers defines these.
#pragma once
#include_next <features.h>
#include <sys/cdefs.h>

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
