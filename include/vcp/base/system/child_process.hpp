// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "vcp/base/result.hpp"

namespace vcp {

/// Runs a program from the PATH and returns its standard output. Its own messages go to standard
/// error. Fails with `not_found` if there is no such program, and with `io` unless it exits with 0.
[[nodiscard]] Result<std::string> output_of_program(const std::vector<std::string>& words);

}  // namespace vcp
