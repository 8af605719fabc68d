// SPDX-License-Identifier: Apache-2.0
// Computes the percentage of its rent that a household is refunded. The result can be proved to the
// payer without revealing the household's income and savings. docs/guides/circuits.md shows how to
// compile and prove it.
#include <stdint.h>

enum { kMostPersons = 8, kMostSavings = 60 };

// The monthly income, in hundreds, at or above which a household gets nothing.
static const uint8_t kLimits[kMostPersons] = {28, 38, 46, 54, 61, 67, 72, 77};

__attribute__((export_name("score"))) uint32_t score(uint32_t persons, uint32_t income,
                                                     uint32_t savings) {
  if (persons - 1 >= kMostPersons) __builtin_trap();
  uint32_t limit = kLimits[(persons - 1) % kMostPersons];
  if (income >= limit || savings > kMostSavings) return 0;
  uint32_t part = (limit - income) * 100 / limit;
  return savings > kMostSavings / 2 ? part / 2 : part;
}
