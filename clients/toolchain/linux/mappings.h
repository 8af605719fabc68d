// SPDX-License-Identifier: Apache-2.0
// Implements mmap with allocated memory.
#pragma once
#include <sys/mman.h>

#include "descriptors.h"

typedef struct Mapping {
  struct Mapping* next;
  char* start;
  size_t size;
} Mapping;

static Mapping* mappings;

static size_t whole_pages(size_t size) { return (size + PAGESIZE - 1) & -PAGESIZE; }

/// Frees a whole mapping. A part of one stays allocated.
static long unmap(const char* start, size_t size) {
  for (Mapping** link = &mappings; *link; link = &(*link)->next) {
    Mapping* found = *link;
    if (found->start != start || found->size != whole_pages(size)) continue;
    *link = found->next;
    free(found->start);
    free(found);
    break;
  }
  return 0;
}

static long map(size_t size, int protection, int flags, File* file, long offset) {
  const bool has_file = !(flags & MAP_ANONYMOUS);
  if (flags & MAP_FIXED) UNSUPPORTED("mmap with MAP_FIXED");
  if (has_file && flags & MAP_SHARED && protection & PROT_WRITE)
    UNSUPPORTED("mmap to write a file");
  size = whole_pages(size);
  if (size == 0) return -EINVAL;
  char* start = aligned_alloc(PAGESIZE, size);
  if (!start) return -ENOMEM;
  const long filled =
      has_file ? transfer(file, false, &(struct iovec){start, size}, 1, &offset) : 0;
  if (filled < 0) {
    free(start);
    return filled;
  }
  memset(start + filled, 0, size - filled);
  Mapping* mapping = malloc(sizeof *mapping);
  *mapping = (Mapping){mappings, start, size};
  mappings = mapping;
  return (long)start;
}
