// SPDX-License-Identifier: Apache-2.0
#include "python_clock.hpp"

#include <fnmatch.h>

#include <algorithm>
#include <cstddef>
#include <initializer_list>
#include <map>
#include <ranges>
#include <set>

#include "base/shared_lists.hpp"
#include "python_tokens.hpp"
#include "vcp/base/text/ascii.hpp"

namespace vcp::cli {

namespace {

/// Without this limit, calls inside calls would take quadratic time.
constexpr std::size_t kMaxArgumentBytes = 1000;

bool is_one_of(std::string_view name, std::initializer_list<std::string_view> names) {
  return std::ranges::find(names, name) != names.end();
}

/// Describes the call with whose brackets the text begins, as the patterns do. Returns "" for none.
std::string arguments_of(std::string_view text) {
  const std::string_view call = text.substr(0, kMaxArgumentBytes);
  if (!trim(call).starts_with('(')) return {};
  std::size_t count = 0;
  PythonTokens tokens(call);
  bool begins = true;
  for (auto token = tokens.next(); !token.empty() && tokens.depth() > 0; token = tokens.next()) {
    if (count == 0 && is_one_of(token, {"'now'", "\"now\"", "'today'", "\"today\""}))
      return "(now)";
    if (begins) ++count;
    begins = token == "," && tokens.depth() == 1;
  }
  return "(" + std::to_string(count) + ")";
}

/// `after` is the text that follows the name.
bool reads_clock(const std::string& name, std::string_view after) {
  if (!name.contains('.')) return false;
  const std::string call = name + arguments_of(after);
  return std::ranges::any_of(clock_functions(), [&](const std::string& pattern) {
    return ::fnmatch(pattern.c_str(), (pattern.ends_with(')') ? call : name).c_str(), 0) == 0;
  });
}

/// Returns whether the name before this text gets a value, as a keyword argument does.
bool is_assigned(std::string_view after) {
  const std::string_view next = trim(after.substr(0, kMaxArgumentBytes));
  return next.starts_with('=') && !next.starts_with("==");
}

class ClockSearch {
 public:
  explicit ClockSearch(std::span<const PythonImport> imports) {
    for (const PythonImport& import : imports) {
      const std::string_view name = import.name;
      if (import.variable == name) {
        const std::string_view package = name.substr(0, name.find('.'));
        imported_[package] = package;
      } else if (import.variable != "*") {
        imported_[import.variable] = name;
      } else if (is_one_of(name, {"datetime", "os", "time"})) {
        starred_.insert(name);
      }
    }
  }

  [[nodiscard]] std::string in_code(std::string_view source) const {
    PythonTokens tokens(source);
    std::string_view last;
    bool is_import = false;
    for (auto token = tokens.next(); !token.empty(); token = tokens.next()) {
      is_import = token == "import" || (is_import && token != "\n" && token != ";");
      std::string found;
      if (is_one_of(lower_case(last.substr(0, 3)), {"f", "rf", "fr"}) && !is_dotted_name(token)) {
        found = in_formatted_string(token);
      } else if (!is_import && last != "from" && !is_assigned(tokens.rest())) {
        found = in_name(token, tokens.rest());
      }
      if (!found.empty()) return found;
      last = token;
    }
    return {};
  }

 private:
  [[nodiscard]] std::string in_formatted_string(std::string_view text) const {
    for (const auto field : text | std::views::split('{') | std::views::drop(1)) {
      PythonTokens tokens{std::string_view(field)};
      for (auto token = tokens.next(); !token.empty() && token != "}"; token = tokens.next()) {
        if (std::string found = in_name(token, tokens.rest()); !found.empty()) return found;
      }
    }
    return {};
  }

  [[nodiscard]] std::string in_name(std::string_view token, std::string_view after) const {
    if (!is_dotted_name(token) || token.starts_with('.')) return {};
    const std::string_view variable = token.substr(0, token.find('.'));
    if (const auto import = imported_.find(variable); import != imported_.end()) {
      std::string name = std::string(import->second).append(token.substr(variable.size()));
      if (reads_clock(name, after)) return name;
    }
    for (const std::string_view module : starred_) {
      std::string name = std::string(module).append(".").append(token);
      if (reads_clock(name, after)) return name;
    }
    return {};
  }

  std::map<std::string_view, std::string_view> imported_;  ///< full names, by their variables
  std::set<std::string_view> starred_;
};

}  // namespace

std::string python_clock_reading(std::string_view source, std::span<const PythonImport> imports) {
  return ClockSearch(imports).in_code(source);
}

}  // namespace vcp::cli
