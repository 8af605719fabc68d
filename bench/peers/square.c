// SPDX-License-Identifier: Apache-2.0
// The tiny program of sweep.py, which prints the square of its first argument. With two more, a
// number from the second on first takes as many steps as the third says.
#include <stdio.h>
#include <stdlib.h>

int main(int argc, char** argv) {
  if (argc != 2 && argc != 4) {
    return 2;
  }
  const long long number = atoll(argv[1]);
  if (argc == 4 && number >= atoll(argv[2])) {
    volatile unsigned long long state = 1;
    for (long long steps = atoll(argv[3]); steps > 0; --steps) {
      state = state * 6364136223846793005U + 1;
    }
  }
  printf("%lld\n", number * number);
  return 0;
}
