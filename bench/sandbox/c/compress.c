// SPDX-License-Identifier: Apache-2.0
// Integers and branches: searches text for repeats with hash chains, as deflate does.
#include <string.h>

#include "bench.h"

enum { kSize = 1 << 17, kHashBits = 13, kMinMatch = 3, kMaxMatch = 258, kMaxTries = 32 };

typedef struct {
  int length;
  int distance;
} Match;

static uint8_t text[kSize + kMaxMatch];
static int latest[1 << kHashBits];  // the last position with each hash, or -1
static int earlier[kSize];          // the previous position with the same hash, or -1

static void write_text(void) {
  static const char* const words[] = {"the ",   "node ", "runs ",  "a ",     "task ", "and ",
                                      "signs ", "its ",  "result", "s ",     ". ",    "every ",
                                      "mesh ",  "re",    "check ", "quorum "};
  for (int at = 0; at < kSize;) {
    for (const char* word = words[random_bits() % 16]; *word != '\0'; ++word) text[at++] = *word;
  }
}

static void insert(int at) {
  const uint32_t bytes = text[at] | text[at + 1] << 8 | text[at + 2] << 16;
  const uint32_t hash = bytes * 2654435761U >> (32 - kHashBits);
  earlier[at] = latest[hash];
  latest[hash] = at;
}

static Match longest_match(int at) {
  const int limit = kSize - at < kMaxMatch ? kSize - at : kMaxMatch;
  Match best = {0, 0};
  int from = earlier[at];
  for (int tries = 0; from >= 0 && tries < kMaxTries; ++tries, from = earlier[from]) {
    int length = 0;
    while (length < limit && text[from + length] == text[at + length]) ++length;
    if (length > best.length) best = (Match){length, at - from};
  }
  return best;
}

// Returns a checksum of the literals and matches that encode the text.
static uint32_t compress(void) {
  memset(latest, -1, sizeof latest);
  uint32_t checksum = 0;
  for (int at = 0; at < kSize;) {
    insert(at);
    const Match match = longest_match(at);
    if (match.length < kMinMatch) {
      checksum = mix(checksum, text[at++]);
      continue;
    }
    checksum = mix(checksum, match.distance << 9 | match.length);
    for (int i = 1; i < match.length; ++i) insert(at + i);
    at += match.length;
  }
  return checksum;
}

int main(int argc, char** argv) {
  uint32_t checksum = 0;
  for (int round = repetitions(argc, argv); round > 0; --round) {
    write_text();
    checksum = mix(checksum, compress());
  }
  printf("%u\n", checksum);
}
