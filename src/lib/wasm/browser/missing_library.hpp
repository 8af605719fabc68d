// SPDX-License-Identifier: Apache-2.0
#pragma once

// Parts of the standard library that libc++ 19 lacks for WASI. The build for browsers includes this
// header ahead of every source.

#include <charconv>
#include <cmath>
#include <concepts>
#include <cstdlib>
#include <string>

namespace std {

/// A tab stops a call by ending its worker, so no token is ever consulted.
class stop_token {};  // NOLINT(readability-identifier-naming): the standard's name

/// Parses a valid JSON number. Unlike the real function, it rounds an underflow to zero.
template <floating_point Float>
from_chars_result from_chars(const char* first, const char* last, Float& value) {
  const string text(first, last);
  const Float parsed = same_as<Float, float> ? strtof(text.c_str(), nullptr)
                                             : static_cast<Float>(strtod(text.c_str(), nullptr));
  if (isinf(parsed)) return {last, errc::result_out_of_range};
  value = parsed;
  return {last, errc{}};
}

}  // namespace std
