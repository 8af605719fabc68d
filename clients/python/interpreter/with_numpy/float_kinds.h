// SPDX-License-Identifier: Apache-2.0
// Finds special values among the elements of numpy's arrays. A `type` is one of numpy's numbers.
#ifndef VCP_FLOAT_KINDS_H
#define VCP_FLOAT_KINDS_H

#include <stdbool.h>

/// A set of the following bits. A complex number is zero or tiny if both of its parts are.
typedef unsigned Kinds;
enum {
  NOT_A_NUMBER = 1,
  INFINITE = 2,
  ZERO = 4,
  TINY = 8,  // zero or subnormal
  NOT_FINITE = NOT_A_NUMBER | INFINITE
};

enum { MAX_ELEMENT_BYTES = 32 };

/// Aligned elements that are `step` bytes apart.
struct Elements {
  int type;
  const char* start;
  long step, count;
};

/// Returns whether a type is a float or a complex number. Elements of other types have no kinds.
bool is_float(int type);

Kinds kinds_of(int type, const void* element);
Kinds kinds_at(struct Elements elements, long index);
Kinds kinds_among(struct Elements elements);

/// Returns whether no element is infinite or NaN. This is much faster than `kinds_among`.
bool all_finite(struct Elements elements);

/// Returns whether the ranges of memory that two non-empty sequences of floats span overlap.
bool overlap(struct Elements a, struct Elements b);

/// Copies the elements into `buffer`, and returns the copy.
struct Elements copy_elements(struct Elements elements, char* buffer);

#endif
