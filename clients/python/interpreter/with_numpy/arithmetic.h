// SPDX-License-Identifier: Apache-2.0
// Vector loops for the four basic operations. numpy has none for WebAssembly.
#ifndef VCP_ARITHMETIC_H
#define VCP_ARITHMETIC_H

#include "float_kinds.h"

/// Applies `symbol`, one of + - * /, to a prefix of the elements, and returns its length. Stops
/// before a result that is not finite. Takes only floats and doubles that are contiguous, or
/// repeated in the case of `a` and `b`.
long finite_prefix(char symbol, struct Elements a, struct Elements b, struct Elements out);

#endif
