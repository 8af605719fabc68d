// SPDX-License-Identifier: Apache-2.0
// split [FILE]
//
// Writes each region's rows to /out/REGION.csv.
#include "table.h"

static Table table;

int main(int argc, char** argv) {
  read_table(argc > 1 ? argv[1] : NULL, &table);
  for (int first = 0; first < table.count; ++first) {
    if (!begins_region(&table, first)) continue;
    const char* region = table.rows[first].region;
    char path[64];
    snprintf(path, sizeof path, "/out/%s.csv", region);
    FILE* part = fopen(path, "w");
    if (part == NULL) fail(path, "cannot be written");
    fputs(HEADING "\n", part);
    for (const Row* row = &table.rows[first]; row < &table.rows[table.count]; ++row) {
      if (strcmp(row->region, region) != 0) continue;
      fprintf(part, "%s,%.17g,%.17g\n", region, row->temperature, row->sales);
    }
    if (fclose(part) != 0) fail(path, "cannot be written");
  }
}
