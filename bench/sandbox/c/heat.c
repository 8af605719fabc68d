// SPDX-License-Identifier: Apache-2.0
// Vector floating point with a store for every result: spreads heat over a plate.
#include "bench.h"

enum { kSide = 256, kSteps = 50 };

typedef double Plate[kSide][kSide];

static void diffuse(Plate* restrict to, Plate* restrict from) {
  for (int y = 1; y < kSide - 1; ++y) {
    const double* above = (*from)[y - 1];
    const double* row = (*from)[y];
    const double* below = (*from)[y + 1];
    for (int x = 1; x < kSide - 1; ++x) {
      (*to)[y][x] = row[x] + 0.2 * (above[x] + below[x] + row[x - 1] + row[x + 1] - 4 * row[x]);
    }
  }
}

int main(int argc, char** argv) {
  static Plate plate;
  static Plate next;
  for (int y = 1; y < kSide - 1; ++y) {
    for (int x = 1; x < kSide - 1; ++x) plate[y][x] = 100 * random_fraction();
  }
  for (int round = repetitions(argc, argv); round > 0; --round) {
    for (int step = 0; step < kSteps; step += 2) {
      diffuse(&next, &plate);
      diffuse(&plate, &next);
    }
  }
  double heat = 0;
  for (int y = 0; y < kSide; ++y) {
    for (int x = 0; x < kSide; ++x) heat += plate[y][x];
  }
  printf("%.8g\n", heat);
}
