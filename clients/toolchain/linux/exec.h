// SPDX-License-Identifier: Apache-2.0
// The start and end of a run for `vcp exec`, which docs/reference/exec.md describes.
#pragma once
#include "clock.h"
#include "paths.h"

typedef struct {
  char* path;
  WasiStatus status;
} Entry;

// Search trees of all that is outside /out. Their difference is what the program has done, through
// whichever links and renamed folders.
static void *entries_at_start, *entries_at_end;
static Path local_folder;  ///< The user's working folder, with a slash at its end.
static uint64_t newest_input;

static int compare_entries(const void* a, const void* b) {
  return strcmp(((const Entry*)a)->path, ((const Entry*)b)->path);
}

/// Returns WASI's descriptor. The program has no number for it, and the journal does not list it.
static int open_privately(const char* path, int how) {
  const int rights = how & WASI_CREATE ? WASI_ALL_RIGHTS : WASI_ALL_RIGHTS & ~WASI_WRITE_RIGHTS;
  const char* name = *path ? path + 1 : ".";
  int host;
  if (wasi_path_open(root, false, AT(name), strlen(name), how, rights, WASI_ALL_RIGHTS, false,
                     AT(&host)) != 0) {
    TRAP("vcp exec cannot open ", path);
  }
  return host;
}

/// Adds all that is below a folder to a tree. The root is "".
static void collect_entries(const char* folder, void** tree) {
  File listing = {.host = open_privately(folder, WASI_ONLY_DIRECTORY)};
  struct dirent found;
  long size;
  while ((size = read_entry(&listing, &found, sizeof found)) > 0) {
    const char* name = found.d_name;
    if (!strcmp(name, ".") || !strcmp(name, "..") || (!*folder && !strcmp(name, "out"))) continue;
    Entry* entry = malloc(sizeof *entry);
    char* path = entry->path = malloc(strlen(folder) + strlen(name) + 2);
    stpcpy(stpcpy(stpcpy(path, folder), "/"), name);
    if (wasi_path_filestat_get(root, false, AT(path + 1), strlen(path + 1), AT(&entry->status)))
      TRAP("this path is too long: ", path);
    tsearch(entry, tree, compare_entries);
    if (entry->status.type == WASI_DIRECTORY) collect_entries(path, tree);
  }
  if (size < 0) TRAP("vcp exec cannot list ", folder);
  wasi_fd_close(listing.host);
}

/// Makes the files that the program writes newer than this time. The clock's start stays random
/// within four years, so that replicates which seed from it differ.
static void move_clock_past(uint64_t time) {
  const uint64_t start = now(CLOCK_REALTIME), spread = (uint64_t)BILLION << 27;
  if (start > time + BILLION) return;
  pass_time(CLOCK_REALTIME, TIMER_ABSTIME, time + BILLION + start % spread);
}

/// Takes the nanoseconds since 1970, directly followed by an absolute path.
static void set_local_time(const char* text) {
  uint64_t time = 0;
  for (; *text && *text != '/'; ++text) time = 10 * time + (*text - '0');
  const Path path = resolve(AT_FDCWD, text);
  if (wasi_path_filestat_set_times(root, false, RELATIVE(path), 0, time, WASI_SET_TIME << 2) != 0)
    TRAP("vcp exec cannot set the time of ", text);
  if (time > newest_input) newest_input = time;
}

static void apply_setting(char letter, char* text, char** arguments) {
  switch (letter) {
    case 'N':
      arguments[0] = text;
      break;
    case 'F':
      make_parents(resolve(AT_FDCWD, text));
      break;
    case 'C':
      strcpy(local_folder.text, text);
      if (change_directory(resolve(AT_FDCWD, text)) != 0) TRAP("vcp exec cannot enter ", text);
      break;
    case 'T':
      set_local_time(text);
      break;
    case 'I':
      streams[0].host = open_privately(text, 0);
      streams[0].path = text;
      break;
    case 'H':
      is_input_withheld = true;
      break;
    case 'P':
      is_local_input_a_pipe = true;
      break;
    case 'X':
      is_journal_extended = true;
      break;
    case 'O':
      streams[1].path = "/out/.vcp/stdout";
      break;
    case 'J':
      streams[2].host = streams[1].host;
      streams[2].path = streams[1].path;
      break;
  }
}

static void start_exec(char** arguments) {
  const char* setup_path = getenv("VCP_EXEC_SETUP");
  if (!setup_path) return;
  File setup = {.host = open_privately(setup_path, 0)};
  unsetenv("VCP_EXEC_SETUP");
  WasiStatus status;
  wasi_fd_filestat_get(setup.host, AT(&status));
  char* records = calloc(status.size + 1, 1);
  if (transfer(&setup, false, &(struct iovec){records, status.size}, 1, NULL) != status.size)
    TRAP("vcp exec cannot read ", setup_path);
  wasi_fd_close(setup.host);

  keeps_files = false;
  make_directory(resolve(AT_FDCWD, "/out/.vcp"));
  streams[1].host = open_privately("/out/.vcp/stdout", WASI_CREATE);
  streams[2].host = open_privately("/out/.vcp/stderr", WASI_CREATE);
  for (char* record = records; record < records + status.size; record += strlen(record) + 1)
    apply_setting(*record, record + 1, arguments);
  move_clock_past(newest_input);
  collect_entries("", &entries_at_start);
  journal = open_privately("/out/.vcp/journal", WASI_CREATE);
}

/// Returns the status of the entry with the same path and type in a tree, or null.
static const WasiStatus* counterpart(const Entry* entry, void** tree) {
  Entry** found = tfind(entry, tree, compare_entries);
  return found && (*found)->status.type == entry->status.type ? &(*found)->status : NULL;
}

static void note_if_deleted(const void* node, VISIT visit, int depth) {
  const Entry* entry = *(Entry**)node;
  if (!counterpart(entry, &entries_at_end)) note(DELETED, entry->path);
}

static void note_if_made(const void* node, VISIT visit, int depth) {
  const Entry* entry = *(Entry**)node;
  if (entry->status.type == WASI_FILE || counterpart(entry, &entries_at_start)) return;
  note(entry->status.type == WASI_DIRECTORY ? MADE_FOLDER : MADE_LINK, entry->path);
}

static void keep_if_written(const void* node, VISIT visit, int depth) {
  const Entry* entry = *(Entry**)node;
  if ((visit != leaf && visit != postorder) || entry->status.type != WASI_FILE) return;
  const WasiStatus* old = counterpart(entry, &entries_at_start);
  if (old && old->inode == entry->status.inode && old->modified == entry->status.modified &&
      !tfind((void*)old->inode, &touched_inodes, compare_inodes)) {
    return;
  }
  const size_t size = strlen(local_folder.text);
  const bool is_inside = !strncmp(entry->path, local_folder.text, size);
  Path kept;
  stpcpy(stpcpy(kept.text, is_inside ? "/out/" : "/out/.vcp/root"),
         entry->path + (is_inside ? size : 0));
  keep_as(resolve(AT_FDCWD, entry->path), kept);
}

static void note_number(Event event, unsigned long number) {
  note(event, digits_of(number, (char[DIGITS_BYTES]){}));
}

static void end_exec(void) {
  if (!has_journal()) return;
  if (streams->path) note_number(INPUT_POSITION, seek(streams, 0, SEEK_CUR));
  if (streams[1].path) note_number(OUTPUT_POSITION, seek(streams + 1, 0, SEEK_CUR));
  collect_entries("", &entries_at_end);
  twalk(entries_at_start, note_if_deleted);
  twalk(entries_at_end, note_if_made);
  journal = -1;
  twalk(entries_at_end, keep_if_written);
}
