// SPDX-License-Identifier: Apache-2.0
// Vector floating point with sums in registers: multiplies matrices, one tile at a time.
#include <string.h>

#include "bench.h"

enum { kSide = 256, kTileRows = 4, kLanes = 8 };

typedef float Matrix[kSide][kSide];
typedef float Lanes __attribute__((vector_size(kLanes * sizeof(float))));

static Matrix a;
static Matrix b;
static Matrix product;

static void multiply_tile(int row, int column) {
  Lanes sums[kTileRows] = {0};
  for (int k = 0; k < kSide; ++k) {
    Lanes right;
    memcpy(&right, &b[k][column], sizeof right);
    for (int i = 0; i < kTileRows; ++i) sums[i] += a[row + i][k] * right;
  }
  for (int i = 0; i < kTileRows; ++i) memcpy(&product[row + i][column], &sums[i], sizeof sums[i]);
}

int main(int argc, char** argv) {
  for (int i = 0; i < kSide; ++i) {
    for (int j = 0; j < kSide; ++j) {
      a[i][j] = (float)random_fraction();
      b[i][j] = (float)random_fraction();
    }
  }
  double total = 0;
  for (int round = repetitions(argc, argv); round > 0; --round) {
    a[round % kSide][0] += 1;  // Each round has a different product.
    for (int row = 0; row < kSide; row += kTileRows) {
      for (int column = 0; column < kSide; column += kLanes) multiply_tile(row, column);
    }
    for (int i = 0; i < kSide; ++i) total += product[i][(i + round) % kSide];
  }
  printf("%.5g\n", total);
}
