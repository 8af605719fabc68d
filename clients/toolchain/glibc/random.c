// SPDX-License-Identifier: Apache-2.0
// glibc's sequences. random is an additive generator, r[i] = r[i - degree] + r[i - separation],
// whose table starts with the values of Park and Miller's generator.
#include <errno.h>
#include <stdint.h>
#include <stdlib.h>

#include "../include/bits/generators.h"

/// The layout of the buffers of initstate. Degree 0 is a linear congruential generator.
typedef struct {
  uint8_t degree, separation, front, rear;
  uint32_t table[63];
} State;

static State standard = {31, 3};
static State* state;  ///< Null before the first use.

static uint32_t congruential(uint32_t* value) { return *value = *value * 1103515245 + 12345; }

static int next(State* s) {
  if (s->degree == 0) return congruential(s->table) & RAND_MAX;
  const uint32_t value = s->table[s->front] += s->table[s->rear];
  if (++s->front == s->degree) s->front = 0;
  if (++s->rear == s->degree) s->rear = 0;
  return value >> 1;
}

static State* seeded(State* s, unsigned seed) {
  s->table[0] = seed ?: 1;
  for (int i = 1; i < s->degree; ++i) {
    const int64_t value = 16807L * (int32_t)s->table[i - 1] % RAND_MAX;
    s->table[i] = value < 0 ? value + RAND_MAX : value;
  }
  s->front = s->separation;
  s->rear = 0;
  for (int i = 0; i < 10 * s->degree; ++i) next(s);
  return s;
}

static State* current(void) { return state ?: (state = seeded(&standard, 1)); }

long random(void) { return next(current()); }
int rand(void) { return next(current()); }
void srandom(unsigned seed) { seeded(current(), seed); }
void srand(unsigned seed) { seeded(current(), seed); }

char* setstate(char* buffer) {
  State* old = current();
  state = (State*)buffer;
  return (char*)old;
}

int initstate_r(unsigned seed, char* buffer, size_t size, struct random_data* data) {
  if (size < 8) {
    errno = EINVAL;
    return -1;
  }
  State* s = (State*)buffer;
  s->degree = size < 32 ? 0 : size < 64 ? 7 : size < 128 ? 15 : size < 256 ? 31 : 63;
  s->separation = s->degree == 7 || s->degree == 31 ? 3 : 1;
  data->state = (int*)seeded(s, seed);
  return 0;
}

char* initstate(unsigned seed, char* buffer, size_t size) {
  return initstate_r(seed, buffer, size, &(struct random_data){0}) == 0 ? setstate(buffer) : NULL;
}

int setstate_r(char* buffer, struct random_data* data) {
  data->state = (int*)buffer;
  return 0;
}

int srandom_r(unsigned seed, struct random_data* data) {
  seeded((State*)data->state, seed);
  return 0;
}

int random_r(struct random_data* data, int* result) {
  *result = next((State*)data->state);
  return 0;
}

int rand_r(unsigned* seed) {
  int result = congruential(seed) >> 16 & 2047;
  for (int i = 0; i < 2; ++i) result = result << 10 | (congruential(seed) >> 16 & 1023);
  return result;
}
