// SPDX-License-Identifier: Apache-2.0
// report [--region NAME] [FILE...]
//
// Prints each region's total sales, from the files or standard input. If the task may write files,
// the report also goes to /out/report.txt.
#include "table.h"

static Table table;

static void write_report(FILE* file, const char* only) {
  for (int first = 0; first < table.count; ++first) {
    const char* region = table.rows[first].region;
    if (!begins_region(&table, first) || (only != NULL && strcmp(region, only) != 0)) continue;
    int days = 0;
    double total = 0;
    for (int i = first; i < table.count; ++i) {
      if (strcmp(table.rows[i].region, region) != 0) continue;
      ++days;
      total += table.rows[i].sales;
    }
    fprintf(file, "%s: %g sold in %d days\n", region, total, days);
  }
}

int main(int argc, char** argv) {
  const char* region = NULL;
  int files = 0;
  for (int i = 1; i < argc; ++i) {
    if (strcmp(argv[i], "--region") == 0 && i + 1 < argc) {
      region = argv[++i];
    } else {
      read_table(argv[i], &table);
      ++files;
    }
  }
  if (files == 0) read_table(NULL, &table);

  write_report(stdout, region);
  FILE* copy = fopen("/out/report.txt", "w");
  if (copy != NULL) write_report(copy, region);
}
