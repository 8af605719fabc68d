// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <string_view>

namespace vcp::cli {

/// Returns the dotted names that the import statements of a Python file can load as modules. For
/// `from .a import b` these are ".a" and ".a.b". Comments and strings do not count.
[[nodiscard]] std::set<std::string> python_imports(std::string_view source);

}  // namespace vcp::cli
