// SPDX-License-Identifier: Apache-2.0
// POSIX's generator of 48 bits, with GNU's variants that keep its state in the caller's structure.
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "../../include/bits/generators.h"

typedef struct drand48_data Generator;
typedef unsigned short Word;

static uint64_t joined(const Word words[3]) {
  return (uint64_t)words[2] << 32 | (uint64_t)words[1] << 16 | words[0];
}

static uint64_t advance(Word state[3], const Generator* g) {
  const uint64_t next =
      g->__init ? joined(state) * g->__a + g->__c : joined(state) * 0x5DEECE66D + 11;
  for (int i = 0; i < 3; ++i) state[i] = next >> 16 * i;
  return next % (1UL << 48);
}

int seed48_r(Word seed[3], Generator* g) {
  memcpy(g->__old_x, g->__x, sizeof g->__x);
  memmove(g->__x, seed, sizeof g->__x);
  g->__init = 0;
  return 0;
}

int srand48_r(long seed, Generator* g) {
  memcpy(g->__x, (Word[]){0x330E, seed, seed >> 16}, sizeof g->__x);
  g->__init = 0;
  return 0;
}

int lcong48_r(Word parameters[7], Generator* g) {
  memcpy(g->__x, parameters, sizeof g->__x);
  g->__a = joined(parameters + 3);
  g->__c = parameters[6];
  g->__init = 1;
  return 0;
}

static Generator standard;

void srand48(long seed) { srand48_r(seed, &standard); }
void lcong48(Word parameters[7]) { lcong48_r(parameters, &standard); }

Word* seed48(Word seed[3]) {
  seed48_r(seed, &standard);
  return standard.__old_x;
}

static double as_fraction(uint64_t bits) { return (int64_t)bits * 0x1p-48; }
static long as_natural(uint64_t bits) { return bits >> 17; }
static long as_signed(uint64_t bits) { return (int32_t)(bits >> 16); }

/// Defines the four functions for one kind of number. Two of them are given the 48 bits.
#define DRAWS(type, name, name_with_state, convert)                                  \
  type name(void) { return convert(advance(standard.__x, &standard)); }              \
  type name_with_state(Word state[3]) { return convert(advance(state, &standard)); } \
  int name_with_state##_r(Word state[3], Generator* g, type* result) {               \
    *result = convert(advance(state, g));                                            \
    return 0;                                                                        \
  }                                                                                  \
  int name##_r(Generator* g, type* result) { return name_with_state##_r(g->__x, g, result); }

DRAWS(double, drand48, erand48, as_fraction)
DRAWS(long, lrand48, nrand48, as_natural)
DRAWS(long, mrand48, jrand48, as_signed)
