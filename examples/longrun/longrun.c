// SPDX-License-Identifier: Apache-2.0
// Estimates pi for a given number of rounds, in segments. A run may take days, although no segment
// takes more than an hour, and each may run on a different machine.
//
//   vcp submit longrun.wasm --segments 40 -- 200
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

enum { NEXT_SEGMENT = 75, ROUNDS_IN_SEGMENT = 10, POINTS_IN_ROUND = 1000000 };

struct state {
  uint64_t rounds;
  uint64_t hits;
  uint64_t random;
};

static struct state load(void) {
  struct state state = {.random = 88172645463325252};
  FILE* file = fopen("/state/run", "rb");
  if (file == NULL) return state;  // the first segment
  if (fread(&state, sizeof state, 1, file) != 1) exit(1);
  fclose(file);
  return state;
}

static void save(const struct state* state, uint64_t rounds) {
  FILE* file = fopen("/state/run", "wb");
  if (file == NULL || fwrite(state, sizeof *state, 1, file) != 1 || fclose(file) != 0) exit(1);
  FILE* progress = fopen("/state/progress", "w");  // shown to waiting clients
  if (progress == NULL) exit(1);
  fprintf(progress, "%llu of %llu rounds\n", (unsigned long long)state->rounds,
          (unsigned long long)rounds);
  if (fclose(progress) != 0) exit(1);
}

static double coordinate(struct state* state) {  // xorshift64
  state->random ^= state->random << 13;
  state->random ^= state->random >> 7;
  state->random ^= state->random << 17;
  return (double)(state->random >> 11) / 9007199254740992.0;
}

int main(int argc, char** argv) {
  const uint64_t rounds = argc > 1 ? strtoull(argv[1], NULL, 10) : 100;
  struct state state = load();
  for (int i = 0; i < ROUNDS_IN_SEGMENT && state.rounds < rounds; ++i, ++state.rounds) {
    for (int point = 0; point < POINTS_IN_ROUND; ++point) {
      const double x = coordinate(&state);
      const double y = coordinate(&state);
      state.hits += x * x + y * y < 1;
    }
  }
  if (state.rounds < rounds) {
    save(&state, rounds);
    return NEXT_SEGMENT;
  }
  printf("%.6f\n", 4.0 * (double)state.hits / ((double)rounds * POINTS_IN_ROUND));
}
