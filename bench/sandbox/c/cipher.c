// SPDX-License-Identifier: Apache-2.0
// Integers: encrypts a buffer with ChaCha20.
#include <string.h>

#include "bench.h"

enum { kBlockWords = 16, kBlocks = 1 << 14, kKey = 4, kCounter = 12 };

static uint32_t rotate(uint32_t value, int bits) { return value << bits | value >> (32 - bits); }

static void quarter_round(uint32_t* x, int a, int b, int c, int d) {
  x[a] += x[b];
  x[d] = rotate(x[d] ^ x[a], 16);
  x[c] += x[d];
  x[b] = rotate(x[b] ^ x[c], 12);
  x[a] += x[b];
  x[d] = rotate(x[d] ^ x[a], 8);
  x[c] += x[d];
  x[b] = rotate(x[b] ^ x[c], 7);
}

static void encrypt_block(uint32_t* block, const uint32_t* state) {
  uint32_t x[kBlockWords];
  memcpy(x, state, sizeof x);
  for (int round = 0; round < 20; round += 2) {
    quarter_round(x, 0, 4, 8, 12);
    quarter_round(x, 1, 5, 9, 13);
    quarter_round(x, 2, 6, 10, 14);
    quarter_round(x, 3, 7, 11, 15);
    quarter_round(x, 0, 5, 10, 15);
    quarter_round(x, 1, 6, 11, 12);
    quarter_round(x, 2, 7, 8, 13);
    quarter_round(x, 3, 4, 9, 14);
  }
  for (int i = 0; i < kBlockWords; ++i) block[i] ^= x[i] + state[i];
}

int main(int argc, char** argv) {
  static uint32_t buffer[kBlocks][kBlockWords];
  for (int round = repetitions(argc, argv); round > 0; --round) {
    uint32_t state[kBlockWords] = {0};
    memcpy(state, "expand 32-byte k", kKey * sizeof(uint32_t));
    for (int i = kKey; i < kCounter; ++i) state[i] = random_bits();
    for (; state[kCounter] < kBlocks; ++state[kCounter])
      encrypt_block(buffer[state[kCounter]], state);
  }
  uint32_t checksum = 0;
  for (int block = 0; block < kBlocks; ++block) {
    for (int i = 0; i < kBlockWords; ++i) checksum = mix(checksum, buffer[block][i]);
  }
  printf("%u\n", checksum);
}
