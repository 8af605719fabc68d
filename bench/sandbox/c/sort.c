// SPDX-License-Identifier: Apache-2.0
// Indirect calls: merge-sorts a table by each of its columns, through comparison functions.
#include <string.h>

#include "bench.h"

enum { kRows = 10000 };

typedef struct {
  uint32_t customer;
  uint32_t day;
  uint32_t cents;
} Order;

typedef int (*Precedes)(const Order*, const Order*);

static int by_customer(const Order* a, const Order* b) { return a->customer < b->customer; }
static int by_day(const Order* a, const Order* b) { return a->day < b->day; }
static int by_price(const Order* a, const Order* b) { return a->cents > b->cents; }

static void sort(Order* rows, Order* spare, int count, Precedes precedes) {
  if (count < 2) return;
  const int half = count / 2;
  sort(rows, spare, half, precedes);
  sort(rows + half, spare, count - half, precedes);
  memcpy(spare, rows, half * sizeof(Order));
  for (int left = 0, right = half, out = 0; left < half; ++out) {
    const int take_right = right < count && precedes(&rows[right], &spare[left]);
    rows[out] = take_right ? rows[right++] : spare[left++];
  }
}

int main(int argc, char** argv) {
  static const Precedes columns[] = {by_customer, by_day, by_price};
  static Order rows[kRows];
  static Order spare[kRows / 2];
  uint32_t checksum = 0;
  for (int round = repetitions(argc, argv); round > 0; --round) {
    for (int i = 0; i < kRows; ++i) {
      rows[i].customer = random_bits() % 1000;
      rows[i].day = random_bits() % 365;
      rows[i].cents = random_bits() % 100000;
    }
    for (int i = 0; i < 3; ++i) sort(rows, spare, kRows, columns[(round + i) % 3]);
    for (int i = 0; i < kRows; ++i) checksum = mix(checksum, rows[i].cents);
  }
  printf("%u\n", checksum);
}
