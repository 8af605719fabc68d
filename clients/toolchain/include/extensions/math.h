// SPDX-License-Identifier: Apache-2.0
__BEGIN_DECLS
int __isnan(double) __asm__("isnan");
int __isinf(double) __asm__("isinf");

#ifdef __VCP_DEFAULT_SOURCE
int isnanf(float);
int isnanl(long double);
int isinff(float);
int isinfl(long double);
int finitel(long double);
double gamma(double);
float gammaf(float);
long double gammal(long double);
#endif

#ifdef _GNU_SOURCE
double roundeven(double), nextup(double), nextdown(double);
float roundevenf(float), nextupf(float), nextdownf(float);
long double roundevenl(long double), nextupl(long double), nextdownl(long double);

#undef MAXFLOAT
#define MAXFLOAT __FLT_MAX__
#endif
__END_DECLS
