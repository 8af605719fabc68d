// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <string_view>

namespace vcp::cli {

/// Returns the dotted names that a Python file's unconditional imports can load as modules. For
/// `from .a import b` these are ".a" and ".a.b". A script may well run without what it imports in a
/// function or a `try`, such as a module of passwords, so those imports do not count.
[[nodiscard]] std::set<std::string> python_imports(std::string_view source);

/// Returns the name of a function that reads the clock or the process id, if a Python file
/// mentions one, and otherwise "".
[[nodiscard]] std::string python_clock_reading(std::string_view source);

}  // namespace vcp::cli
