// SPDX-License-Identifier: Apache-2.0
// GNU's random generators with a state of their own. <stdlib.h> includes this.
#pragma once

struct random_data {
  int* state;
};

int initstate_r(unsigned, char*, size_t, struct random_data*);
int setstate_r(char*, struct random_data*);
int srandom_r(unsigned, struct random_data*);
int random_r(struct random_data*, int*);

/// Each step computes x = a x + c. While `__init` is 0, a and c have their standard values.
struct drand48_data {
  unsigned short __x[3], __old_x[3], __c, __init;
  unsigned long __a;
};

int srand48_r(long, struct drand48_data*);
int seed48_r(unsigned short[3], struct drand48_data*);
int lcong48_r(unsigned short[7], struct drand48_data*);
int drand48_r(struct drand48_data*, double*);
int lrand48_r(struct drand48_data*, long*);
int mrand48_r(struct drand48_data*, long*);
int erand48_r(unsigned short[3], struct drand48_data*, double*);
int nrand48_r(unsigned short[3], struct drand48_data*, long*);
int jrand48_r(unsigned short[3], struct drand48_data*, long*);
