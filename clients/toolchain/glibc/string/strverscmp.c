// SPDX-License-Identifier: Apache-2.0
// Compares names with numbers in them. A number with a leading zero counts as a fraction.
#include <ctype.h>
#include <string.h>

static size_t digits_at(const char* text) { return strspn(text, "0123456789"); }

int strverscmp(const char* left, const char* right) {
  size_t at = 0, number = 0;  // The digits before the first difference begin at `number`.
  for (; left[at] && left[at] == right[at]; ++at) {
    if (!isdigit(left[at])) number = at + 1;
  }
  const size_t left_digits = digits_at(left + at), right_digits = digits_at(right + at);
  if (left[number] > '0' && left[number] <= '9' && right[number] > '0' && right[number] <= '9') {
    if (left_digits != right_digits) return left_digits > right_digits ? 1 : -1;
  } else if (number < at && number + strspn(left + number, "0") >= at) {
    if (!left_digits != !right_digits) return left_digits ? -1 : 1;
  }
  return (unsigned char)left[at] - (unsigned char)right[at];
}
