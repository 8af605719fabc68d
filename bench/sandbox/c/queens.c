// SPDX-License-Identifier: Apache-2.0
// Recursion: counts the ways to place queens on a board so that none attacks another.
#include "bench.h"

// Each mask has a bit for every square of the next row that is attacked from that direction.
static uint32_t solutions(uint32_t row, uint32_t columns, uint32_t rising, uint32_t falling) {
  if (columns == row) return 1;
  uint32_t count = 0;
  for (uint32_t open = row & ~(columns | rising | falling); open != 0; open &= open - 1) {
    const uint32_t queen = open & -open;
    count += solutions(row, columns | queen, (rising | queen) << 1, (falling | queen) >> 1);
  }
  return count;
}

int main(int argc, char** argv) {
  uint32_t checksum = 0;
  for (int round = repetitions(argc, argv); round > 0; --round) {
    const int width = 10 + round % 3;
    checksum = mix(checksum, solutions((1U << width) - 1, 0, 0, 0));
  }
  printf("%u\n", checksum);
}
