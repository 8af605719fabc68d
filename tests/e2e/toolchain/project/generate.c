// SPDX-License-Identifier: Apache-2.0
#include <stdio.h>

int main(int count, char** arguments) {
  char name[20] = "SIZEOF_LONG";
  if (count == 2 && scanf("%19s", name) != 1) return 1;
  fprintf(fopen(arguments[1], "w"), "#define %s %zu\n", name, sizeof(long));
}
