// SPDX-License-Identifier: Apache-2.0
// As in glibc, these share one result, so that each overwrites that of the other.
#include <time.h>

static struct tm shared;

struct tm* localtime(const time_t* moment) { return localtime_r(moment, &shared); }
struct tm* gmtime(const time_t* moment) { return gmtime_r(moment, &shared); }
