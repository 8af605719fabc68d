// SPDX-License-Identifier: Apache-2.0
// The tiny program of sweep.py, which prints the square of its argument.
#include <stdio.h>
#include <stdlib.h>

int main(int argc, char** argv) {
  if (argc != 2) {
    return 2;
  }
  const long long number = atoll(argv[1]);
  printf("%lld\n", number * number);
  return 0;
}
