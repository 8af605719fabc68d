// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <span>
#include <string>

namespace vcp::cli {

/// Draws a bar chart with block characters, `height` lines high and at most `width` characters
/// wide, with the range on the left and the newest value on the right. Drops the oldest values
/// that do not fit.
[[nodiscard]] std::string curve(std::span<const double> values, std::size_t width,
                                std::size_t height);

}  // namespace vcp::cli
