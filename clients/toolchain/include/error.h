// SPDX-License-Identifier: Apache-2.0
#pragma once
#include <features.h>

__BEGIN_DECLS
void error(int status, int number, const char* format, ...);
__END_DECLS
