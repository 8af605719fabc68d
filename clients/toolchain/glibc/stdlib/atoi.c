// SPDX-License-Identifier: Apache-2.0
// These saturate like strtol, which shows in a seed with many digits. musl's wrap around.
#include <stdlib.h>

int atoi(const char* text) { return strtol(text, NULL, 10); }
long atol(const char* text) { return strtol(text, NULL, 10); }
long long atoll(const char* text) { return strtol(text, NULL, 10); }
