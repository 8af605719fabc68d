// SPDX-License-Identifier: Apache-2.0
// Declares what std::filesystem uses and Debian 12's C library lacks. A program fails to link only
// if it needs one of the functions.
#include <dirent.h>
#include <sys/types.h>

#ifndef DT_SOCK
#define DT_SOCK __WASI_FILETYPE_SOCKET_DGRAM
#endif

extern "C" {
char* realpath(const char* path, char* resolved);
int fchmod(int descriptor, mode_t mode);
int fchmodat(int directory, const char* path, mode_t mode, int flags);
}
