// SPDX-License-Identifier: Apache-2.0
#include "python_imports.hpp"

#include <cstddef>
#include <utility>

#include "python_tokens.hpp"

namespace vcp::cli {

std::vector<PythonImport> python_imports(std::string_view source) {
  if (source.starts_with("\xEF\xBB\xBF")) source.remove_prefix(3);  // a byte order mark
  std::vector<PythonImport> imports;
  PythonTokens tokens(source);
  std::string_view before_last;
  std::string_view last = "\n";
  bool always_runs = false;
  for (auto token = tokens.next(); !token.empty(); token = tokens.next()) {
    if (last == "\n") {
      const auto start = static_cast<std::size_t>(token.data() - source.data());
      const bool is_indented = start > 0 && source[start - 1] != '\n';
      always_runs = !is_indented;
    }
    if (token == ":" && tokens.depth() == 0)
      always_runs = false;  // A block may follow on this line.
    if (token == "import") {
      const std::string module(before_last == "from" && is_dotted_name(last) ? last : "");
      const std::string prefix = module.empty() || module.ends_with('.') ? module : module + ".";
      do {
        token = tokens.next();
        if (token == "*" && !module.empty()) imports.emplace_back(module, "*", always_runs);
        if (!is_dotted_name(token)) break;
        imports.emplace_back(prefix + std::string(token), std::string(token), always_runs);
        token = tokens.next();
        if (token == "as") {
          imports.back().variable = tokens.next();
          token = tokens.next();
        }
      } while (token == ",");
    }
    before_last = std::exchange(last, token);
  }
  return imports;
}

}  // namespace vcp::cli
