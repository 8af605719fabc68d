// SPDX-License-Identifier: Apache-2.0
// Scalar floating point with branches and calls: traces rays among reflecting spheres.
#include <math.h>

#include "bench.h"

enum { kSpheres = 24, kPixels = 128, kBounces = 3 };

typedef struct {
  double x, y, z;
} Vector;

typedef struct {
  Vector centre;
  double radius;
} Sphere;

static Sphere scene[kSpheres];

static double dot(Vector a, Vector b) { return a.x * b.x + a.y * b.y + a.z * b.z; }
static Vector add(Vector a, Vector b) { return (Vector){a.x + b.x, a.y + b.y, a.z + b.z}; }
static Vector scale(Vector a, double by) { return (Vector){a.x * by, a.y * by, a.z * by}; }
static Vector subtract(Vector a, Vector b) { return add(a, scale(b, -1)); }
static Vector unit(Vector a) { return scale(a, 1 / sqrt(dot(a, a))); }

// Returns the distance along a ray to a sphere, or infinity if the ray misses it.
static double distance_to(const Sphere* sphere, Vector origin, Vector direction) {
  const Vector offset = subtract(sphere->centre, origin);
  const double along = dot(offset, direction);
  const double inside = sphere->radius * sphere->radius - dot(offset, offset) + along * along;
  if (inside < 0) return INFINITY;
  const double distance = along - sqrt(inside);
  return distance > 1e-6 ? distance : INFINITY;
}

static double brightness(Vector origin, Vector direction, int bounces) {
  const Sphere* hit = NULL;
  double nearest = INFINITY;
  for (const Sphere* sphere = scene; sphere < scene + kSpheres; ++sphere) {
    const double distance = distance_to(sphere, origin, direction);
    if (distance < nearest) {
      nearest = distance;
      hit = sphere;
    }
  }
  if (hit == NULL) return (1 + direction.y) / 2;
  const Vector point = add(origin, scale(direction, nearest));
  const Vector normal = unit(subtract(point, hit->centre));
  const double diffuse = normal.y > 0 ? normal.y : 0;
  if (bounces == 0) return diffuse;
  const Vector reflected = subtract(direction, scale(normal, 2 * dot(direction, normal)));
  return (diffuse + brightness(point, reflected, bounces - 1)) / 2;
}

int main(int argc, char** argv) {
  double light = 0;
  for (int round = repetitions(argc, argv); round > 0; --round) {
    for (Sphere* sphere = scene; sphere < scene + kSpheres; ++sphere) {
      sphere->centre.x = 8 * random_fraction() - 4;
      sphere->centre.y = 8 * random_fraction() - 4;
      sphere->centre.z = 4 * random_fraction() + 6;
      sphere->radius = random_fraction() + 0.2;
    }
    for (int row = 0; row < kPixels; ++row) {
      for (int column = 0; column < kPixels; ++column) {
        const Vector pixel = {column - kPixels / 2, row - kPixels / 2, kPixels};
        light += brightness((Vector){0, 0, 0}, unit(pixel), kBounces);
      }
    }
  }
  printf("%.8g\n", light);
}
