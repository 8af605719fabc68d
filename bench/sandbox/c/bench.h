// SPDX-License-Identifier: Apache-2.0
// Helpers for the benchmark programs. Each program repeats its work as often as its only argument
// says, and prints a checksum. Floating-point checksums have few digits, because the native
// compiler fuses multiplications and additions, which changes the last bits.
#pragma once

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

// Returns the number of repetitions, or exits with a usage message.
static inline int repetitions(int argc, char** argv) {
  char* end = NULL;
  const long count = argc == 2 ? strtol(argv[1], &end, 10) : -1;
  if (count < 0 || count > INT32_MAX || end == argv[1] || *end != '\0') {
    fprintf(stderr, "usage: %s REPETITIONS\n", argv[0]);
    exit(2);
  }
  return (int)count;
}

// Returns the next number of a fixed xorshift sequence.
static inline uint32_t random_bits(void) {
  static uint32_t state = 2463534242;
  state ^= state << 13;
  state ^= state >> 17;
  state ^= state << 5;
  return state;
}

// Returns a number in [0, 1).
static inline double random_fraction(void) { return random_bits() / 4294967296.0; }

// Folds a value into a checksum.
static inline uint32_t mix(uint32_t checksum, uint32_t value) {
  return (checksum ^ value) * 16777619;
}
