// SPDX-License-Identifier: Apache-2.0
#include <zlib.h>

int length = 3;

long checksum(void) { return crc32(0, (const Bytef*)"abc", length); }
