// SPDX-License-Identifier: Apache-2.0
#ifdef __VCP_DEFAULT_SOURCE
#include <sys/types.h>

__BEGIN_DECLS
#include <bits/generators.h>

unsigned arc4random(void);
unsigned arc4random_uniform(unsigned);
void arc4random_buf(void*, size_t);
char* ecvt(double, int, int*, int*);
char* fcvt(double, int, int*, int*);
char* gcvt(double, int, char*);
int ecvt_r(double, int, int*, int*, char*, size_t);
int fcvt_r(double, int, int*, int*, char*, size_t);
long long strtoq(const char*, char**, int);
unsigned long long strtouq(const char*, char**, int);

#ifdef _GNU_SOURCE
#define __NEED_locale_t
#include <bits/alltypes.h>

typedef __compar_fn_t comparison_fn_t;
typedef int (*__compar_d_fn_t)(const void*, const void*, void*);

char* canonicalize_file_name(const char*);
long strtol_l(const char*, char**, int, locale_t);
long long strtoll_l(const char*, char**, int, locale_t);
unsigned long strtoul_l(const char*, char**, int, locale_t);
unsigned long long strtoull_l(const char*, char**, int, locale_t);
#endif
__END_DECLS
#endif
