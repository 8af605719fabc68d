// SPDX-License-Identifier: Apache-2.0
// Records what a program looks for, so that `vcp exec` can tell whether it has sent enough.
// docs/reference/exec.md has the format. Other runs have no journal, and these functions do
// nothing.
#pragma once
#include <search.h>

#include "kernel.h"

typedef enum {
  LOOKED_AT = 'R',
  OVERWROTE = 'W',
  LISTED = 'L',
  USED_TREE = 'T',
  READ_LINK = 'K',
  READ_VARIABLE = 'V',
  DELETED = 'D',
  MADE_FOLDER = 'M',
  MADE_LINK = 'S',
  WANTS_INPUT = 'I',
  INPUT_POSITION = 'P',
  // Release 0.6.0 of `vcp exec` would refuse these, so they are written only on request.
  MISSED_LIBRARY = 'O',
  MISSED_SYMBOL = 'Y',
  FAILED_TO_SEEK = 'F',
  OUTPUT_POSITION = 'E',
} Event;

static bool is_journal_extended;

static int journal = -1;    ///< WASI's descriptor.
static void* noted_events;  ///< A search tree, so that each is written once.
static void*
    touched_inodes;  ///< A search tree of files that count as written, whatever their time.

static bool has_journal(void) { return journal >= 0; }

static void note(Event event, const char* text) {
  if (!has_journal()) return;
  const size_t size = strlen(text) + 2;
  char* const record = malloc(size);
  strcpy(record + 1, text);
  // Once a program has overwritten a file, it can no longer learn what was there.
  record[0] = OVERWROTE;
  if (event == LOOKED_AT && tfind(record, &noted_events, (void*)strcmp)) return free(record);
  record[0] = event;
  if (*(char**)tsearch(record, &noted_events, (void*)strcmp) != record) return free(record);
  const WasiBuffer buffer = {AT(record), size};
  uint32_t done;
  if (wasi_fd_write(journal, AT(&buffer), 1, AT(&done)) != 0 || done != size)
    TRAP("cannot write the journal; raise --out-mb");
}

/// Notes the path `name`, which is relative to the folder that contains the absolute `path`.
static void note_beside(Event event, const char* path, const char* name) {
  if (!has_journal()) return;
  size_t size = *name == '/' ? 0 : strlen(path);
  while (size > 1 && path[size - 1] == '/') --size;
  while (size > 1 && path[size - 1] != '/') --size;
  char* const joined = malloc(size + strlen(name) + 1);
  memcpy(joined, path, size);
  strcpy(joined + size, name);
  note(event, joined);
  free(joined);
}

static int compare_inodes(const void* a, const void* b) { return (a > b) - (a < b); }

/// Notes a variable that getenv did not find.
void __vcp_note_variable(const char* name) { note(READ_VARIABLE, name); }

/// Notes a symbol that dlsym did not find.
void __vcp_note_symbol(const char* name) {
  if (is_journal_extended) note(MISSED_SYMBOL, name);
}

// These tell `vcp exec`, by their names alone, which versions of the journal the module can write.
__attribute__((export_name("vcp_journal_2"))) void __vcp_extended_journal_version(void) {}
__attribute__((export_name("vcp_journal_1"))) void __vcp_journal_version(void) {}
