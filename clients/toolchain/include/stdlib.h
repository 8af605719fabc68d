// SPDX-License-Identifier: Apache-2.0
// Programs rely on what glibc's header includes and declares.
#include_next <stdlib.h>
#if defined _GNU_SOURCE || defined _BSD_SOURCE
#include <sys/types.h>

__BEGIN_DECLS
unsigned arc4random(void);
unsigned arc4random_uniform(unsigned);
void arc4random_buf(void*, size_t);
__END_DECLS
#endif
