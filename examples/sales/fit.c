// SPDX-License-Identifier: Apache-2.0
// fit [--alpha NUMBER] [--region NAME] [FILE]
//
// Fits a line to sales over temperature by ridge regression, in which a larger alpha flattens the
// line. Prints it as JSON with its root mean square error, and also writes it to /out/model.json if
// the task may write files.
#include <math.h>

#include "table.h"

static Table table;

static void keep_region(const char* region) {
  int kept = 0;
  for (int i = 0; i < table.count; ++i) {
    if (strcmp(table.rows[i].region, region) == 0) table.rows[kept++] = table.rows[i];
  }
  table.count = kept;
}

static void fit(double alpha) {
  double mean_x = 0, mean_y = 0, xx = 0, xy = 0, yy = 0;
  for (int i = 0; i < table.count; ++i) {
    mean_x += table.rows[i].temperature / table.count;
    mean_y += table.rows[i].sales / table.count;
  }
  for (int i = 0; i < table.count; ++i) {
    double x = table.rows[i].temperature - mean_x, y = table.rows[i].sales - mean_y;
    xx += x * x;
    xy += x * y;
    yy += y * y;
  }
  if (xx + alpha == 0) fail("fit", "the temperatures are all equal");
  double slope = xy / (xx + alpha);
  double error = sqrt(fmax(yy - 2 * slope * xy + slope * slope * xx, 0) / table.count);

  char model[1024];
  snprintf(model, sizeof model, "{\"slope\": %.2f, \"intercept\": %.2f, \"error\": %.2f}\n", slope,
           mean_y - slope * mean_x, error);
  fputs(model, stdout);
  FILE* copy = fopen("/out/model.json", "w");
  if (copy != NULL) fputs(model, copy);
}

int main(int argc, char** argv) {
  double alpha = 0;
  const char* region = NULL;
  const char* path = NULL;
  for (int i = 1; i < argc; ++i) {
    if (strcmp(argv[i], "--alpha") == 0 && i + 1 < argc) {
      char more = 0;
      if (sscanf(argv[++i], "%lf%c", &alpha, &more) != 1 || !(alpha >= 0)) {
        fail("--alpha", "must be a number from 0 up");
      }
    } else if (strcmp(argv[i], "--region") == 0 && i + 1 < argc) {
      region = argv[++i];
    } else if (path == NULL && argv[i][0] != '-') {
      path = argv[i];
    } else {
      fail("usage", "fit [--alpha NUMBER] [--region NAME] [FILE]");
    }
  }
  read_table(path, &table);
  if (region != NULL) keep_region(region);
  if (table.count < 2) fail(region != NULL ? region : "the table", "has fewer than two rows");
  fit(alpha);
}
