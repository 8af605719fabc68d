// SPDX-License-Identifier: Apache-2.0
// Scalar floating point: simulates a cluster of stars under softened gravity.
#include <math.h>

#include "bench.h"

enum { kBodies = 100, kSteps = 100 };
static const double kTimeStep = 1e-3;
static const double kSoftening = 1e-2;

typedef struct {
  double x, y, z;
  double vx, vy, vz;
  double mass;
} Body;

static void attract(Body* a, Body* b) {
  const double dx = b->x - a->x;
  const double dy = b->y - a->y;
  const double dz = b->z - a->z;
  const double squared = dx * dx + dy * dy + dz * dz + kSoftening;
  const double pull = kTimeStep / (squared * sqrt(squared));
  a->vx += dx * b->mass * pull;
  a->vy += dy * b->mass * pull;
  a->vz += dz * b->mass * pull;
  b->vx -= dx * a->mass * pull;
  b->vy -= dy * a->mass * pull;
  b->vz -= dz * a->mass * pull;
}

static void advance(Body* bodies) {
  for (Body* a = bodies; a < bodies + kBodies; ++a) {
    for (Body* b = a + 1; b < bodies + kBodies; ++b) attract(a, b);
    a->x += a->vx * kTimeStep;
    a->y += a->vy * kTimeStep;
    a->z += a->vz * kTimeStep;
  }
}

int main(int argc, char** argv) {
  double energy = 0;
  for (int round = repetitions(argc, argv); round > 0; --round) {
    Body bodies[kBodies] = {0};
    for (Body* b = bodies; b < bodies + kBodies; ++b) {
      b->x = random_fraction();
      b->y = random_fraction();
      b->z = random_fraction();
      b->mass = random_fraction() / kBodies;
    }
    for (int step = 0; step < kSteps; ++step) advance(bodies);
    for (const Body* b = bodies; b < bodies + kBodies; ++b) {
      energy += b->mass * (b->vx * b->vx + b->vy * b->vy + b->vz * b->vz) / 2;
    }
  }
  printf("%.8g\n", energy);
}
