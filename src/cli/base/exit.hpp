// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <iostream>
#include <string_view>

namespace vcp::cli {

/// The outcome of a command, used as the program's exit code. 124 is what timeout(1) uses.
enum class Exit : int {
  success = 0,
  failure = 1,
  usage = 2,
  inconclusive = 3,
  wrong_result = 4,
  timed_out = 124
};

/// Prints a problem with the arguments that CLI11 cannot detect, and returns Exit::usage.
[[nodiscard]] inline Exit usage_error(std::string_view message) {
  std::cerr << "vcp: " << message << '\n';
  return Exit::usage;
}

}  // namespace vcp::cli
