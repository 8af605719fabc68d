// SPDX-License-Identifier: Apache-2.0
#ifdef __VCP_DEFAULT_SOURCE
__BEGIN_DECLS
time_t timelocal(struct tm*);
__END_DECLS
#endif
#ifdef _GNU_SOURCE
#define __NEED_suseconds_t
#define __NEED_struct_timeval
#include <bits/alltypes.h>
#endif
