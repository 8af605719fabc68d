// SPDX-License-Identifier: Apache-2.0
// The reader's fit.wasm: prints its --alpha, and makes a model of part.csv if it has that file.
#include <stdio.h>

int main(int argc, char** argv) {
  printf("{\"alpha\": %s}\n", argc > 2 ? argv[2] : "null");
  FILE* part = fopen("part.csv", "r");
  if (part == NULL) return 0;
  int value = 0;
  FILE* model = fopen("/out/model.json", "w");
  if (model == NULL || fscanf(part, "%d", &value) != 1) return 1;
  fprintf(model, "%d\n", value);
}
