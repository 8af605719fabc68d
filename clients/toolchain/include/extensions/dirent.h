// SPDX-License-Identifier: Apache-2.0
#ifdef __VCP_DEFAULT_SOURCE
// All of <limits.h> would collide with names that programs define themselves.
#define PATH_MAX 4096
#define NAME_MAX 255
#define MAXNAMLEN 255
#endif
