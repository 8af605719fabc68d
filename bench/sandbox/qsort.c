// SPDX-License-Identifier: Apache-2.0
// Sorts 500,000 integers with the C library, which is one task of a typical sweep.
#include <stdio.h>
#include <stdlib.h>

enum { COUNT = 500000 };

static int compare(const void* left, const void* right) {
  const int a = *(const int*)left, b = *(const int*)right;
  return (a > b) - (a < b);
}

int main(void) {
  int* numbers = malloc(COUNT * sizeof *numbers);
  for (int i = 0; i < COUNT; ++i) numbers[i] = rand();
  qsort(numbers, COUNT, sizeof *numbers, compare);
  printf("%d\n", numbers[COUNT / 2]);
}
