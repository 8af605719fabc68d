// SPDX-License-Identifier: Apache-2.0
#ifdef _GNU_SOURCE
#define LONG_LONG_MIN LLONG_MIN
#define LONG_LONG_MAX LLONG_MAX
#define ULONG_LONG_MAX ULLONG_MAX
#endif
#ifdef PATH_MAX
#define MAX_CANON 255
#define MAX_INPUT 255
#endif
