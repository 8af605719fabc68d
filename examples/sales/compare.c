// SPDX-License-Identifier: Apache-2.0
// compare FOLDER
//
// Says which of the models that `fit` wrote has the smallest error. They are FOLDER/0/model.json,
// FOLDER/1/model.json and so on, which is how a task receives the files of a set.
#include <stdio.h>

int main(int argc, char** argv) {
  if (argc != 2) {
    fputs("usage: compare FOLDER\n", stderr);
    return 1;
  }
  int count = 0, best = 0;
  double smallest = 0;
  for (;; ++count) {
    char path[1024];
    snprintf(path, sizeof path, "%s/%d/model.json", argv[1], count);
    FILE* model = fopen(path, "r");
    if (model == NULL && count > 0) break;
    double error = 0;
    if (model == NULL ||
        fscanf(model, "{\"slope\": %*f, \"intercept\": %*f, \"error\": %lf", &error) != 1) {
      fprintf(stderr, "%s: is missing, or not a model\n", path);
      return 1;
    }
    fclose(model);
    if (count == 0 || error < smallest) {
      best = count;
      smallest = error;
    }
  }
  printf("Of %d models, number %d has the smallest error: %.2f\n", count, best, smallest);
}
