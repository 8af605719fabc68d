// SPDX-License-Identifier: Apache-2.0
// The reader's split.wasm: writes the value in each row of data.csv to a file named for the row.
#include <stdio.h>

int main(void) {
  FILE* table = fopen("data.csv", "r");
  if (table == NULL) return 1;
  char name[32];
  int value = 0;
  while (fscanf(table, " %31[^,],%d", name, &value) == 2) {
    char path[64];
    snprintf(path, sizeof path, "/out/%s.csv", name);
    FILE* part = fopen(path, "w");
    if (part == NULL) return 1;
    fprintf(part, "%d\n", value);
  }
}
