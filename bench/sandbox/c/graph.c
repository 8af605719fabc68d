// SPDX-License-Identifier: Apache-2.0
// Memory-bound: searches a random graph of 40 MB breadth first.
#include <string.h>

#include "bench.h"

enum { kVertices = 1 << 20, kDegree = 8 };

static uint32_t neighbours[kVertices][kDegree];
static int32_t distances[kVertices];
static uint32_t queue[kVertices];

// Returns the sum of the distances to all vertices that can be reached from `start`.
static uint32_t total_distance(uint32_t start) {
  memset(distances, -1, sizeof distances);
  distances[start] = 0;
  queue[0] = start;
  uint32_t total = 0;
  for (int head = 0, tail = 1; head < tail; ++head) {
    const uint32_t from = queue[head];
    total += distances[from];
    for (int i = 0; i < kDegree; ++i) {
      const uint32_t to = neighbours[from][i];
      if (distances[to] >= 0) continue;
      distances[to] = distances[from] + 1;
      queue[tail++] = to;
    }
  }
  return total;
}

int main(int argc, char** argv) {
  for (int vertex = 0; vertex < kVertices; ++vertex) {
    for (int i = 0; i < kDegree; ++i) neighbours[vertex][i] = random_bits() % kVertices;
  }
  uint32_t checksum = 0;
  for (int round = repetitions(argc, argv); round > 0; --round) {
    checksum = mix(checksum, total_distance(random_bits() % kVertices));
  }
  printf("%u\n", checksum);
}
