// SPDX-License-Identifier: Apache-2.0
// GNU's strerror_r returns the text.
#pragma once
#include_next <string.h>

#ifdef _GNU_SOURCE
static __inline__ char* __gnu_strerror_r(int number, char* buffer, size_t size) {
  return strerror(number);
}
#define strerror_r __gnu_strerror_r
#endif
