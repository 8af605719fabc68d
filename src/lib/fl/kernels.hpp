// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <span>

#include "vcp/fl/safetensors.hpp"

/// The inner loops over parameters, compiled for several instruction sets and selected at startup.
/// All versions give bit-identical results, because they use no fused multiply-add and sum in a
/// fixed order. `raw` points to numbers of an averaged type, encoded as in a file.
namespace vcp::fl {

/// Returns the number of elements before the first NaN or infinity.
[[nodiscard]] std::size_t count_finite(Dtype dtype, const char* raw, std::size_t count);

/// Converts elements to doubles. The conversion is exact.
void decode(Dtype dtype, const char* raw, std::span<double> out);

/// Converts doubles to elements, rounding once to nearest even. Overflow gives infinity.
void encode(Dtype dtype, std::span<const double> values, char* raw);

/// A running sum for each parameter. For F64, rounding errors are summed separately, which is as
/// accurate as using twice the precision (Ogita, Rump, Oishi 2005, "Accurate sum and dot product",
/// algorithm Dot2). For narrower types, a plain double is precise enough.
struct Sums {
  std::span<double> sum;
  std::span<double> error;  ///< used for F64 only
};

/// Computes sums += coefficient · elements. For F64, the products must not overflow.
void accumulate(Dtype dtype, const char* raw, double coefficient, Sums sums);

/// Replaces `sums.sum` with (sum + error) / divisor.
void divide(Dtype dtype, Sums sums, double divisor);

/// Computes values −= subtrahend.
void subtract(std::span<double> values, std::span<const double> subtrahend);

/// Computes values += addend.
void add(std::span<double> values, std::span<const double> addend);

/// Computes sum += trunc(factor · values). The terms are integers, so sums below 2^53 are exact.
void accumulate_truncated(std::span<const double> values, double factor, std::span<double> sum);

[[nodiscard]] double sum_of_magnitudes(std::span<const double> values);
[[nodiscard]] double sum_of_squares(std::span<const double> values);
[[nodiscard]] double squared_distance(std::span<const double> a, std::span<const double> b);

/// Replaces (a, b) with (min(a, b), max(a, b)), element by element.
void sort_pairwise(std::span<double> a, std::span<double> b);

}  // namespace vcp::fl
