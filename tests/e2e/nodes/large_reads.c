// SPDX-License-Identifier: Apache-2.0
// Reads the file "data" in pieces that a node may map. Its byte at each offset is `expected`.
#include <assert.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { kPage = 1 << 16, kLarge = 4 << 20, kFileSize = 2 * kLarge + 100 };

// The first is part of the module's image, which a node keeps in a memory between tasks.
static _Alignas(kPage) unsigned char image[kLarge + kPage] = {7};
static _Alignas(kPage) unsigned char blank[3 * kLarge];
static int file;

static unsigned char expected(size_t offset) { return 1 + offset % 251; }

static void read_and_check(unsigned char* place, size_t size, size_t offset) {
  const size_t count = size < kFileSize - offset ? size : kFileSize - offset;
  place[-1] = place[count] = 0;
  assert(pread(file, place, size, offset) == (ssize_t)count);
  assert(place[-1] == 0 && place[count] == 0);
  for (size_t i = 0; i < count; i += 1000) assert(place[i] == expected(offset + i));
  assert(place[count - 1] == expected(offset + count - 1));
}

static void read_in_many_ways(void) {
  unsigned char* const start = blank + kPage;
  read_and_check(start + 5, kLarge + 9, kPage + 5);  // Both ends are within a page.
  read_and_check(start + 6, kLarge, 5);              // This cannot be mapped.
  read_and_check(start, kFileSize + kPage, 0);
  memset(start, 0, kFileSize);  // The file must not change.
  for (size_t i = 0; i < 70; ++i) read_and_check(start, kLarge, i % 3 * kPage);
  assert(read(file, image, kLarge) == kLarge && lseek(file, 0, SEEK_CUR) == kLarge);
}

static void read_after_a_change(void) {
  const size_t changed = kLarge + kPage + 3;
  assert(pwrite(file, "", 1, changed) == 1);
  assert(pread(file, blank, kFileSize, 0) == kFileSize);
  for (size_t i = 0; i < kFileSize; ++i) assert(blank[i] == (i == changed ? 0 : expected(i)));
}

static void check_that_memory_is_fresh(void) {
  const volatile unsigned char *data = image, *zeros = blank;
  for (size_t i = 0; i < sizeof image; i += 1000) assert(data[i] == (i == 0 ? 7 : 0));
  for (size_t i = 0; i < sizeof blank; i += 1000) assert(zeros[i] == 0);
}

int main(int argc, char** argv) {
  const char* const mode = argv[argc - 1];
  check_that_memory_is_fresh();
  file = open("data", strcmp(mode, "change") == 0 ? O_RDWR : O_RDONLY);
  if (strcmp(mode, "read") == 0) read_in_many_ways();
  if (strcmp(mode, "change") == 0) read_after_a_change();
  if (strcmp(mode, "once") == 0 || strcmp(mode, "hold") == 0) {
    assert(read(file, image, kLarge) == kLarge && read(file, blank, kLarge) == kLarge);
    for (volatile int holds = strcmp(mode, "hold") == 0; holds;) continue;
  }
  puts("right");
}
