// SPDX-License-Identifier: Apache-2.0
#ifdef __VCP_DEFAULT_SOURCE
#define ACCESSPERMS 0777
#define ALLPERMS 07777
#define DEFFILEMODE 0666
#define S_BLKSIZE 512
#endif
