// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "key_stream.hpp"

/// Noise for differential privacy, as integer multiples of a grid step that is fixed in advance.
///
/// A real number Y is sampled exactly from the continuous distribution, using only integer
/// arithmetic, and rounded to the grid. The value x that it protects is on the same grid, so x plus
/// the rounded Y equals x + Y rounded. The release is therefore the rounded output of the ideal
/// mechanism, and keeps its full guarantee. No floating-point number is involved whose gaps could
/// reveal x (Mironov 2012, "On significance of the least significant bits for differential
/// privacy"). The only approximation is that two numbers which agree in 128 random bits are treated
/// as equal.
namespace vcp::fl {

/// The finest supported grid step is 2^-kMaxGridBits times the distribution's scale.
inline constexpr int kMaxGridBits = 45;

/// Samples the standard normal distribution, in units of 2^-grid_bits (Karney 2016, "Sampling
/// exactly from the normal distribution", arXiv 1303.6257, algorithm N).
[[nodiscard]] std::int64_t sample_normal(KeyStream& stream, int grid_bits);

/// Samples the Laplace distribution with scale 1, in units of 2^-grid_bits. Draws an exponential by
/// von Neumann's method (1951; algorithm V in Karney's paper) and gives it a random sign.
[[nodiscard]] std::int64_t sample_laplace(KeyStream& stream, int grid_bits);

}  // namespace vcp::fl
