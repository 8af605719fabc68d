// SPDX-License-Identifier: Apache-2.0
#pragma once
#include <features.h>

__BEGIN_DECLS
extern unsigned error_message_count;
void error(int status, int number, const char* format, ...);
void error_at_line(int status, int number, const char* file, unsigned line, const char* format,
                   ...);
__END_DECLS
