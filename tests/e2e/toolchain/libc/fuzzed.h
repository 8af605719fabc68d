// SPDX-License-Identifier: Apache-2.0
// Renames our functions in a native build, since the sanitizers need the machine's own.
#pragma once
#include <fnmatch.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

__typeof__(fnmatch) our_fnmatch;
__typeof__(regcomp) our_regcomp;
__typeof__(regexec) our_regexec;
__typeof__(regfree) our_regfree;
__typeof__(strftime) our_strftime;
__typeof__(strptime) our_strptime;
__typeof__(strtod) our_strtod;
__typeof__(strtof) our_strtof;
__typeof__(strtold) our_strtold;
__typeof__(vfprintf) our_vfprintf;
__typeof__(vfscanf) our_vfscanf;

#define fnmatch our_fnmatch
#define regcomp our_regcomp
#define regexec our_regexec
#define regfree our_regfree
#define strftime our_strftime
#define strptime our_strptime
#define strtod our_strtod
#define strtof our_strtof
#define strtold our_strtold
#define vfprintf our_vfprintf
#define vfscanf our_vfscanf
#define vsprintf our_vsprintf
