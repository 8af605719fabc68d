// SPDX-License-Identifier: Apache-2.0
// The old names of lgamma. They have their own file, since programs also call variables `gamma`.
#include <math.h>

double gamma(double x) { return lgamma(x); }
float gammaf(float x) { return lgammaf(x); }
long double gammal(long double x) { return lgammal(x); }
