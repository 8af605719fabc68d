// SPDX-License-Identifier: Apache-2.0
// 10,000 steps of a state machine: an elevator that is called at random and moves one floor per
// step.
#include <stdint.h>

__attribute__((export_name("run_steps"))) uint32_t run_steps(uint32_t seed) {
  uint32_t floor = 0, goal = 0, moved = 0;
  for (int step = 0; step < 10000; ++step) {
    if (floor == goal) {
      seed = seed * 1103515245 + 12345;
      goal = seed >> 28;
    } else {
      floor += floor < goal ? 1 : -1;
      ++moved;
    }
  }
  return moved;
}
