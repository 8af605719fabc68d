// SPDX-License-Identifier: Apache-2.0
// The reader's report.wasm: reports its arguments and the size of its input, also in /out.
#include <stdio.h>

int main(int argc, char** argv) {
  long bytes = 0;
  while (getchar() != EOF) ++bytes;
  printf("%d arguments, %ld bytes\n", argc - 1, bytes);
  FILE* out = fopen("/out/report.txt", "w");
  if (out != NULL) fprintf(out, "%ld\n", bytes);
}
