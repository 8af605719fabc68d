// SPDX-License-Identifier: Apache-2.0
#ifdef _GNU_SOURCE
__BEGIN_DECLS
int fcloseall(void);
__END_DECLS
#endif
