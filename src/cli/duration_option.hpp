// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "vcp/config/duration.hpp"

namespace vcp::cli {

/// Returns what is wrong with a duration, or "" if it is valid. Suits the check of an option.
[[nodiscard]] inline std::string duration_problem(const std::string& text) {
  return parse_duration(text) ? "" : "must be a whole number followed by s, m, h or d";
}

}  // namespace vcp::cli
