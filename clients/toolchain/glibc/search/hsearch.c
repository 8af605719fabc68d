// SPDX-License-Identifier: Apache-2.0
// A hash table of a fixed size, as in glibc. musl's grows, which moves the entries to which a
// program may have kept pointers.
#include <errno.h>
#include <search.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

struct __tab {
  size_t room;  ///< The entries that can still be added.
  size_t size;
  ENTRY slots[];
};

static bool is_prime(size_t number) {
  for (size_t divisor = 2; divisor * divisor <= number; ++divisor) {
    if (number % divisor == 0) return false;
  }
  return true;
}

int hcreate_r(size_t room, struct hsearch_data* handle) {
  if (handle->__tab || room >> 32) return 0;
  while (room < 3 || !is_prime(room)) ++room;
  const size_t size = room + room / 2;  // The empty slots keep searches short.
  handle->__tab = calloc(1, sizeof(struct __tab) + size * sizeof(ENTRY));
  *handle->__tab = (struct __tab){room, size};
  return 1;
}

void hdestroy_r(struct hsearch_data* handle) {
  free(handle->__tab);
  handle->__tab = NULL;
}

int hsearch_r(ENTRY item, ACTION action, ENTRY** found, struct hsearch_data* handle) {
  struct __tab* table = handle->__tab;
  size_t hash = 0;
  for (const char* at = item.key; *at; ++at) hash = (hash ^ *at) * 0x100000001b3;
  while ((*found = table->slots + hash++ % table->size)->key) {
    if (strcmp((*found)->key, item.key) == 0) return 1;
  }
  if (action == FIND || table->room == 0) {
    errno = action == FIND ? ESRCH : ENOMEM;
    *found = NULL;
    return 0;
  }
  --table->room;
  **found = item;
  return 1;
}

static struct hsearch_data standard;

int hcreate(size_t room) { return hcreate_r(room, &standard); }
void hdestroy(void) { hdestroy_r(&standard); }

ENTRY* hsearch(ENTRY item, ACTION action) {
  ENTRY* found;
  hsearch_r(item, action, &found, &standard);
  return found;
}
