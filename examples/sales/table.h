// SPDX-License-Identifier: Apache-2.0
// Reads a table like data.csv, for the programs in this folder.
#pragma once

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HEADING "region,temperature,sales"

enum { kMaxRows = 10000 };

typedef struct {
  char region[32];
  double temperature;
  double sales;
} Row;

typedef struct {
  Row rows[kMaxRows];
  int count;
} Table;

static inline _Noreturn void fail(const char* subject, const char* problem) {
  fprintf(stderr, "%s: %s\n", subject, problem);
  exit(1);
}

// Appends the rows of a file to the table. Without a path, it reads standard input.
static inline void read_table(const char* path, Table* table) {
  const char* name = path != NULL ? path : "standard input";
  FILE* file = path != NULL ? fopen(path, "r") : stdin;
  if (file == NULL) fail(name, "cannot be opened");
  char line[256];
  if (fgets(line, sizeof line, file) == NULL || strncmp(line, HEADING, strlen(HEADING)) != 0) {
    fail(name, "does not begin with " HEADING);
  }
  while (fgets(line, sizeof line, file) != NULL) {
    if (line[strspn(line, "\r\n")] == '\0') continue;
    if (table->count == kMaxRows) fail(name, "has too many rows");
    Row* row = &table->rows[table->count++];
    char more = 0;
    if (sscanf(line, "%31[^,/],%lf,%lf %c", row->region, &row->temperature, &row->sales, &more) !=
        3) {
      fail(name, "has a row that is not a name and two numbers");
    }
  }
  fclose(file);
}

// Tells whether this is the first row of its region.
static inline int begins_region(const Table* table, int index) {
  for (int i = 0; i < index; ++i) {
    if (strcmp(table->rows[i].region, table->rows[index].region) == 0) return 0;
  }
  return 1;
}
