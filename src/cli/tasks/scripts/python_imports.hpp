// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace vcp::cli {

struct PythonImport {
  /// For `from .a import b` this is ".a.b", and for `from a import *` it is "a".
  std::string name;
  /// The name under which the code uses it, or "*".
  std::string variable;
  /// It is false in a function, a `try` or another block.
  bool always_runs = false;
};

[[nodiscard]] std::vector<PythonImport> python_imports(std::string_view source);

}  // namespace vcp::cli
