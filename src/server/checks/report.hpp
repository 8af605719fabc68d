// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "check.hpp"

/// Says what a check shows.
namespace vcp::server {

enum class CheckVerdict : std::uint8_t { right, wrong, unfinished };
[[nodiscard]] std::span<const std::string_view> names_of(CheckVerdict);

/// Returns nothing while the check is running.
[[nodiscard]] std::optional<CheckVerdict> verdict_of(const Check& check);

/// Returns the most wrong rows among `rows` with which a sample of this size, drawn without
/// replacement, still has more than a 5 % chance of containing none.
[[nodiscard]] std::uint32_t most_wrong_rows(std::uint32_t rows, std::uint32_t sample);

/// Returns that bound for a finished check of a sample in which all rows are right.
[[nodiscard]] std::optional<std::uint32_t> max_wrong_of(const Check& check);

/// Returns the outcome in full sentences, so that all clients say the same.
[[nodiscard]] std::string summary_of(const Check& check);

}  // namespace vcp::server
