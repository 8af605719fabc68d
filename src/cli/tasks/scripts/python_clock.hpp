// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "python_imports.hpp"

namespace vcp::cli {

/// Returns the full name of the first function in a Python file that reads the clock or the process
/// id, or "" if there is none. The Python client makes the same search in `script_modules.py`.
[[nodiscard]] std::string python_clock_reading(std::string_view source,
                                               std::span<const PythonImport> imports);

}  // namespace vcp::cli
