// SPDX-License-Identifier: Apache-2.0
#ifdef __VCP_DEFAULT_SOURCE
__BEGIN_DECLS
char* getwd(char*);
__END_DECLS
#endif
#ifdef _GNU_SOURCE
// No signal interrupts a call in the sandbox.
#define TEMP_FAILURE_RETRY(call) ((long)(call))
#endif
