// SPDX-License-Identifier: Apache-2.0
#include <stdio.h>

#include "config.h"

int length;
long checksum(void);

int main(void) { printf("%d %d %lx\n", SIZEOF_LONG, length, checksum()); }
